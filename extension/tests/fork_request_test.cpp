#include "../mesh/pure/process/fork_request.hpp"

#include "check.hpp"

using namespace std::string_view_literals;

TEST(a_fork_request_has_a_folder_arguments_and_an_environment) {
  const auto request = mesh::ForkRequest::parse("trial\0/a b\0--map-config\0m.conf\0--last\0\0A=1\0bare\0B=\0"sv);
  CHECK(request && request->is_trial && request->folder == "/a b");
  CHECK(request->value_of("--map-config") == "m.conf"sv && request->value_of("--last") == nullptr);
  CHECK((request->environment == std::vector<std::string>{"A=1", "B="}));
  CHECK(!mesh::ForkRequest::parse("server\0/\0\0"sv)->is_trial);
}

TEST(a_fork_request_that_is_cut_or_of_another_kind_is_refused) {
  for (const std::string_view text : {""sv, "server\0"sv, "server\0/a"sv, "other\0/a\0\0"sv}) {
    CHECK(!mesh::ForkRequest::parse(text));
  }
  CHECK(!mesh::ForkRequest::parse(std::string("server\0/\0"sv) + std::string(mesh::ForkRequest::size_limit, '\0')));
}
