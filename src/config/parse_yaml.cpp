// SPDX-License-Identifier: Apache-2.0
// YAML: a map of Kafka's flat keys to scalars or to sequences of scalars.
#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include <cairn/base/text.hpp>
#include <cairn/config/settings.hpp>

namespace cairn::config {

namespace {

class YamlReader {
 public:
  YamlReader(std::string_view file_name, Problems& problems)
      : file_name_(file_name), problems_(problems) {}

  std::vector<Setting> read(const std::vector<YAML::Node>& documents) {
    std::vector<YAML::Node> filled;
    for (const auto& document : documents) {
      if (document && !document.IsNull()) filled.push_back(document);
    }
    if (filled.empty()) return {};
    if (filled.size() > 1) {
      problem(filled[1],
              "a second YAML document begins here, but only one is allowed: remove the --- or ... "
              "line above, or the second document");
    }
    return read_map(filled[0]);
  }

 private:
  std::vector<Setting> read_map(const YAML::Node& root) {
    if (!root.IsMap()) {
      problem(root,
              "expected \"key: value\" lines, for example \"node.id: 1\"; for \"key=value\" lines, "
              "name the file *.properties");
      return {};
    }
    for (const auto& pair : root) read_pair(pair.first, pair.second);
    return std::move(settings_);
  }

  void read_pair(const YAML::Node& key_node, const YAML::Node& value_node) {
    if (!key_node.IsScalar()) {
      problem(key_node, "a key must be a plain name such as log.dirs");
      return;
    }
    const auto& key = key_node.Scalar();
    if (!seen_.insert(key).second) {
      problem(key_node, fmt::format("{} is set twice; remove one of them", key));
      return;
    }
    if (value_node.IsScalar() || value_node.IsNull()) {
      add(key_node, value_node.IsScalar() ? value_node.Scalar() : "");
    } else if (value_node.IsSequence()) {
      read_sequence(key_node, value_node);
    } else {
      nested_map(key_node, value_node);
    }
  }

  void read_sequence(const YAML::Node& key_node, const YAML::Node& sequence) {
    std::string joined;
    for (const auto& element : sequence) {
      if (!element.IsScalar()) {
        problem(element,
                fmt::format("{} must be a list of plain values or one comma-separated value",
                            key_node.Scalar()));
        return;
      }
      if (!joined.empty()) joined += ',';
      joined += element.Scalar();
    }
    add(key_node, std::move(joined));
  }

  /// Says how the first entry of a nested map is written flat.
  void nested_map(const YAML::Node& key_node, const YAML::Node& map) {
    std::string inner = "key";
    for (const auto& pair : map) {
      if (pair.first.IsScalar()) inner = pair.first.Scalar();
      break;
    }
    problem(key_node, fmt::format("{0} is a nested map, but keys must be flat as in Kafka: write "
                                  "\"{0}.{1}: ...\" on a separate line",
                                  key_node.Scalar(), inner));
  }

  void add(const YAML::Node& key_node, std::string value) {
    settings_.push_back({.key = key_node.Scalar(),
                         .value = std::move(value),
                         .origin = Origin::file,
                         .where = place(key_node)});
  }

  std::string place(const YAML::Node& node) const {
    return fmt::format("{}:{}", file_name_, node.Mark().line + 1);
  }

  void problem(const YAML::Node& node, std::string_view what) {
    problems_.push_back(fmt::format("{}: {}", place(node), what));
  }

  std::string_view file_name_;
  Problems& problems_;
  std::vector<Setting> settings_;
  std::set<std::string> seen_;
};

/// What yaml-cpp does not know: a line that ends with a carriage return alone, and a blank one that
/// holds a tab.
std::string with_plain_lines(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  std::size_t begin = 0;  // of the line, in `out`
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\r' && text[i] != '\n') {
      out += text[i];
      continue;
    }
    if (text[i] == '\r' && text.substr(i + 1).starts_with('\n')) ++i;
    if (text::trim(std::string_view(out).substr(begin)).empty()) out.resize(begin);
    out += '\n';
    begin = out.size();
  }
  return out;
}

/// What is wrong, where yaml-cpp's own words would leave a person guessing.
std::string explain(const YAML::Exception& error, std::string_view text) {
  const auto lines = text::split(text, '\n');
  const auto at = static_cast<std::size_t>(std::max(error.mark.line, 0));
  const std::string_view line = at < lines.size() ? lines[at] : "";
  if (line.substr(0, line.find_first_not_of(" \t")).contains('\t')) {
    return "the line is indented with a tab, which YAML does not allow; remove the indentation";
  }
  constexpr std::string_view no_break_space = "\xc2\xa0";
  const bool lacks_blank = error.msg == "illegal map value";
  if (lacks_blank && text.contains(no_break_space)) {
    return "invalid YAML: replace the no-break space with an ordinary space";
  }
  return fmt::format("invalid YAML: {}{}", error.msg,
                     lacks_blank ? "; check that a space follows each key's colon" : "");
}

}  // namespace

std::vector<Setting> parse_yaml(std::string_view text, std::string_view file_name,
                                Problems& problems) {
  const std::string plain = with_plain_lines(text);
  try {  // yaml-cpp reports by throwing
    return YamlReader(file_name, problems).read(YAML::LoadAll(plain));
  } catch (const YAML::Exception& error) {
    const auto line = error.mark.is_null() ? 1 : error.mark.line + 1;
    problems.push_back(fmt::format("{}:{}: {}", file_name, line, explain(error, plain)));
    return {};
  }
}

}  // namespace cairn::config
