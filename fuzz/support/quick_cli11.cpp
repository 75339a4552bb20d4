// Optimised copies of the CLI11 functions that build a parser, without coverage counters. The command line's rooms are
// not optimised under sanitizers, and `arguments` builds a parser for each input. Of the copies of an inline function
// the linker keeps the first, and this object comes before the libraries.
#include <CLI/CLI.hpp>

#include <tuple>

namespace {

using CLI::App;
using Text = std::string;

[[gnu::used]] constexpr std::tuple kBuilders{
    static_cast<CLI::Option* (App::*)(Text, CLI::callback_t, Text, bool, std::function<Text()>)>(&App::add_option),
    static_cast<App* (App::*)(Text, Text)>(&App::add_subcommand),
    static_cast<CLI::Option* (App::*)(Text) noexcept>(&App::get_option_no_throw),
    &App::set_help_flag,
    &App::set_help_all_flag,
    &std::default_delete<CLI::Option>::operator(),
    &std::destroy_at<App>};

}  // namespace
