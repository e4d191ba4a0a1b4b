// SPDX-License-Identifier: Apache-2.0
// What the parts of the image's translation share: access to variables, files and settings. The
// parts are in image_stores.cpp (TLS), image_logins.cpp (SASL) and image_variables.cpp (the rest).
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/security/image_variables.hpp>

namespace cairn::security {

inline constexpr std::array<std::string_view, 2> bitnami_config_folders = {
    "/bitnami/kafka/config", "/opt/bitnami/kafka/config"};
inline constexpr std::string_view secrets_folder = "/etc/kafka/secrets";
/// The configuration of a container that has no other.
inline constexpr std::string_view image_defaults_file = "/etc/cairn/single.properties";

struct ImageListener {
  std::string name;
  std::string protocol;
  bool for_controllers = false;
  bool for_brokers = false;  // it is the inter-broker listener

  bool has_sasl() const { return protocol.starts_with("SASL_"); }
  /// "listener.name.<name>.<rest>"
  std::string key(std::string_view rest) const;
};

class ImageTranslation {
 public:
  ImageTranslation(const Container& container, config::StaticConfig& settings,
                   config::Problems& problems)
      : container(container), settings(settings), problems(problems) {}

  /// Empty if it is not set. NAME_FILE, if that is set, names a file with the value.
  std::string variable(std::string_view name);
  /// A file's text without the final line ending. Records a problem if the file is missing;
  /// `named_by` is the variable to name in that message.
  std::string text_of(const std::string& path, std::string_view named_by);
  /// Empty if the key is not set.
  std::string value(std::string_view key) const;
  /// The node's own listeners, and the controller listener that it only connects to.
  std::vector<ImageListener> listeners() const;

  /// Overrides a value from a file or another variable.
  void force(std::string key, std::string value, std::string_view where);
  /// Overrides a value from a file. Returns false if a variable or an option sets the key.
  bool set(std::string key, std::string value, std::string_view where);
  /// Applies only if nothing else sets the key.
  void set_default(std::string key, std::string value, std::string_view where);

  const Container& container;
  config::StaticConfig& settings;
  config::Problems& problems;
};

/// The folder with the certificates and the node password of CAIRN_ADMIN_PASSWORD.
std::string certificates_folder(const Environment& environment);
/// Empty if it is not set.
std::string_view variable_in(const Environment& environment, std::string_view name);

bool is_store_variable(std::string_view name);
void add_store_files(const Environment& environment, std::vector<std::string>& files);
void translate_stores(ImageTranslation& image);

bool is_login_variable(std::string_view name);
void add_login_files(const Environment& environment, std::vector<std::string>& files);
void translate_logins(ImageTranslation& image);

}  // namespace cairn::security
