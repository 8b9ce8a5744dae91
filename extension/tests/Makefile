# Used by ./run. Compiles only the tests whose sources have changed.

BUILD := ../../.build-extension/unit
FLAGS := -std=c++17 -Wall -Wextra -Werror -fsanitize=address,undefined -fno-sanitize-recover=all -D_GLIBCXX_ASSERTIONS
OBJECTS := $(patsubst %.cpp,$(BUILD)/%.o,main.cpp $(sort $(wildcard *_test.cpp)))

# The folder is newer when a test has been deleted.
$(BUILD)/tests: $(OBJECTS) .
	g++ $(FLAGS) $(OBJECTS) -o $@

$(BUILD)/%.o: %.cpp Makefile $(shell command -v g++)
	@mkdir -p $(@D)
	g++ $(FLAGS) -I.. -MMD -MP -c $< -o $@

-include $(OBJECTS:.o=.d)
