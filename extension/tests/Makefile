# Used by ./run. Most tests share one unit, because the compiler spends its time on the templates that all of them use.

BUILD := ../../.build-extension/unit
FLAGS := -std=c++17 -Wall -Wextra -Werror -fsanitize=address,undefined -fno-sanitize-recover=all -D_GLIBCXX_ASSERTIONS
# These depend on their functions' full names, or define functions before they include a header.
SEPARATE := crash_notes_test.cpp own_ports_test.cpp
JOINED := $(filter-out $(SEPARATE),$(sort $(wildcard *_test.cpp)))
OBJECTS := $(patsubst %.cpp,$(BUILD)/%.o,main.cpp joined.cpp $(SEPARATE))
COMPILE = g++ $(FLAGS) -I. -I.. -MMD -MP -c $< -o $@

$(BUILD)/tests: $(OBJECTS)
	g++ $(FLAGS) $(OBJECTS) -o $@

$(BUILD)/%.o: %.cpp Makefile $(shell command -v g++)
	@mkdir -p $(@D)
	$(COMPILE)

$(BUILD)/joined.o: $(BUILD)/joined.cpp $(shell command -v g++)
	$(COMPILE)

# All headers, and then each file in a namespace of its own. The folder is newer when a test has been deleted.
$(BUILD)/joined.cpp: $(JOINED) Makefile .
	@mkdir -p $(@D)
	sed -n '/\.inc"/d; /^#include /p' $(JOINED) >$@
	printf 'namespace %s {\n#include "%s"\n}\n' $(foreach test,$(JOINED),$(test:.cpp=) $(test)) >>$@

-include $(OBJECTS:.o=.d)
