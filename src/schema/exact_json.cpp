// SPDX-License-Identifier: Apache-2.0
#include "exact_json.hpp"

#include <fmt/format.h>

#include <cairn/base/json.hpp>
#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>
#include <cairn/schema/schema.hpp>

namespace cairn::schema {
namespace {

/// Checks the syntax and the depth, and passes each value to a subclass.
class JsonReader : public nlohmann::json_sax<JsonValue> {
 public:
  Result<> read(std::string_view text) {
    // The library would take a zero byte for the end of the text.
    if (text.contains('\0')) return invalid("it is not JSON: it has a zero byte");
    if (JsonValue::sax_parse(text, this)) return {};
    return invalid(problem_);
  }

  bool null() override { return on_value(nullptr); }
  bool boolean(bool value) override { return on_value(value); }
  bool number_integer(number_integer_t value) override { return on_value(value); }
  bool number_unsigned(number_unsigned_t value) override { return on_value(value); }
  bool number_float(number_float_t /*value*/, const string_t& text) override {
    return on_value(JsonValue::binary({text.begin(), text.end()}));
  }
  bool string(string_t& value) override { return on_value(std::move(value)); }
  bool binary(binary_t& /*value*/) override { return false; }
  bool key(string_t& /*name*/) override { return true; }
  bool start_object(std::size_t /*size*/) override { return open(JsonValue::object()); }
  bool start_array(std::size_t /*size*/) override { return open(JsonValue::array()); }
  bool end_object() override { return close(); }
  bool end_array() override { return close(); }
  bool parse_error(std::size_t position, const std::string& /*token*/,
                   const JsonValue::exception& /*error*/) override {
    return reject(fmt::format("it is not JSON: the text is invalid at byte {}", position));
  }

 protected:
  bool reject(std::string why) {
    problem_ = std::move(why);
    return false;
  }
  /// A container is passed when it opens, and is empty.
  virtual bool on_value(JsonValue&& /*value*/) { return true; }
  virtual void on_close() {}

 private:
  bool open(JsonValue container) {
    if (++depth_ <= deepest_nesting) return on_value(std::move(container));
    return reject(fmt::format("the JSON is nested more than {} levels deep", deepest_nesting));
  }
  bool close() {
    --depth_;
    on_close();
    return true;
  }

  std::size_t depth_ = 0;
  std::string problem_;
};

class TreeBuilder final : public JsonReader {
 public:
  explicit TreeBuilder(RepeatedNames repeated) : repeated_(repeated) {}

  JsonValue take() { return std::move(root_); }

  bool key(string_t& name) override {
    if (repeated_ == RepeatedNames::rejected && open_.back()->contains(name))
      return reject(fmt::format("the JSON has the name {:.100} twice", name));
    name_ = std::move(name);
    return true;
  }

 private:
  bool on_value(JsonValue&& value) override {
    JsonValue& place = open_.empty()              ? root_
                       : open_.back()->is_array() ? open_.back()->emplace_back()
                                                  : (*open_.back())[name_];
    place = std::move(value);
    if (place.is_structured()) open_.push_back(&place);
    return true;
  }
  void on_close() override { open_.pop_back(); }

  RepeatedNames repeated_;
  JsonValue root_;
  std::vector<JsonValue*> open_;
  std::string name_;
};

class FieldSearch final : public JsonReader {
 public:
  FieldSearch(std::string_view path, const std::function<bool(std::string_view)>& accepts)
      : path_(path), accepts_(accepts) {}

  bool has_found() const { return has_found_; }

  /// A name may have dots of its own, as the type of an Avro union's branch does.
  bool key(string_t& name) override {
    rest_ = open_.back();
    if (!rest_ || rest_->empty()) return true;
    const bool fits =
        rest_->starts_with(name) && (rest_->size() == name.size() || (*rest_)[name.size()] == '.');
    rest_ = fits ? Rest(rest_->substr(std::min(name.size() + 1, rest_->size()))) : std::nullopt;
    return true;
  }

 private:
  using Rest = std::optional<std::string_view>;  // of the path; nothing beside it

  bool on_value(JsonValue&& value) override {
    if (value.is_structured()) {
      open_.push_back(rest_);
    } else if (rest_ && rest_->empty()) {
      has_found_ = accepts_(value.is_string()   ? value.get_ref<const std::string&>()
                            : value.is_binary() ? required(number_text(value))
                                                : value.dump());
    }
    return !has_found_;
  }
  void on_close() override {
    open_.pop_back();
    if (!open_.empty()) rest_ = open_.back();
  }

  std::string_view path_;
  const std::function<bool(std::string_view)>& accepts_;
  Rest rest_ = path_;
  std::vector<Rest> open_;
  bool has_found_ = false;
};

}  // namespace

Result<JsonValue> parse_exact(std::string_view text, RepeatedNames repeated) {
  TreeBuilder builder(repeated);
  TRY(builder.read(text));
  return builder.take();
}

Result<bool> any_in_field(std::string_view json, std::string_view path,
                          const std::function<bool(std::string_view)>& accepts) {
  FieldSearch search(path, accepts);
  const Result<> read = search.read(json);  // a match ends the reading
  if (search.has_found()) return true;
  TRY(read);
  return false;
}

std::optional<std::string> number_text(const JsonValue& value) {
  if (value.is_binary()) return std::string(value.get_binary().begin(), value.get_binary().end());
  return value.is_number() ? std::optional(value.dump()) : std::nullopt;
}

const JsonValue* member_of(const JsonValue& object, const std::string& name) {
  const auto found = object.find(name);
  return found == object.end() ? nullptr : &*found;
}

std::string describe_value(const JsonValue& value) {
  constexpr std::size_t longest = 60;
  if (value.is_structured()) return value.is_array() ? "an array" : "an object";
  if (value.is_string())
    return Json().value(value.get_ref<const std::string&>().substr(0, longest)).text();
  return (value.is_binary() ? required(number_text(value)) : value.dump()).substr(0, longest);
}

Result<std::string> on_one_line(std::string_view text) {
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf", white_space = " \t\r\n";
  TRY(JsonReader().read(text));
  if (text.starts_with(byte_order_mark)) text.remove_prefix(byte_order_mark.size());
  std::string line;
  line.reserve(text.size());
  bool is_quoted = false, is_escaped = false;
  for (const char c : text) {
    if (is_quoted || !white_space.contains(c)) line += c;
    if (c == '"' && !is_escaped) is_quoted = !is_quoted;
    is_escaped = c == '\\' && !is_escaped;
  }
  return line;
}

}  // namespace cairn::schema
