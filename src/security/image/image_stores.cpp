// SPDX-License-Identifier: Apache-2.0
// The images' variables for TLS: where the stores are, their passwords, and client certificates.
#include <algorithm>

#include <fmt/format.h>

#include "image_translation.hpp"
#include "letter_case.hpp"

namespace cairn::security {
namespace {

constexpr std::array<std::string_view, 5> store_endings = {"jks", "p12", "pfx", "pkcs12", "pem"};
constexpr std::string_view client_auth_variable = "KAFKA_TLS_CLIENT_AUTH";
constexpr std::string_view password_variable = "KAFKA_CERTIFICATE_PASSWORD";

/// Apache's and Confluent's: a file in the secrets folder, for all listeners or for one.
bool names_store(std::string_view name) {
  return name.starts_with("KAFKA_") &&
         (name.ends_with("_SSL_KEYSTORE_FILENAME") || name.ends_with("_SSL_TRUSTSTORE_FILENAME"));
}
bool names_store_password(std::string_view name) {
  return name.starts_with("KAFKA_") &&
         (name.ends_with("_SSL_KEYSTORE_CREDENTIALS") || name.ends_with("_SSL_KEY_CREDENTIALS") ||
          name.ends_with("_SSL_TRUSTSTORE_CREDENTIALS"));
}

std::string secret_path(std::string_view file) {
  return file.starts_with('/') ? std::string(file) : fmt::format("{}/{}", secrets_folder, file);
}

std::string mounted_path(std::string_view folder, std::string_view store, std::string_view ending) {
  return fmt::format("{}/certs/kafka.{}.{}", folder, store, ending);
}

void translate_secrets(ImageTranslation& image) {
  for (const auto& [name, file] : image.container.environment) {
    const bool is_store = names_store(name);
    if (file.empty() || (!is_store && !names_store_password(name))) continue;
    const Environment renamed = {
        {name.substr(0, name.rfind('_')) + (is_store ? "_LOCATION" : "_PASSWORD"), ""}};
    const std::string path = secret_path(file);
    image.force(config::parse_environment(renamed).at(0).key,
                is_store ? path : image.text_of(path, name), name);
  }
}

/// The first mounted store, preferring the wanted type; empty if there is none.
std::string mounted_store(const ImageTranslation& image, std::string_view store, bool wants_pem) {
  std::vector<std::string> found;
  for (const std::string_view folder : bitnami_config_folders) {
    for (const std::string_view ending : store_endings) {
      std::string path = mounted_path(folder, store, ending);
      if (image.container.files.contains(path)) found.push_back(std::move(path));
    }
  }
  const auto wanted = std::ranges::find_if(
      found, [&](const std::string& path) { return path.ends_with(".pem") == wants_pem; });
  if (wanted != found.end()) return *wanted;
  return found.empty() ? "" : found.front();
}

void use_key_store(ImageTranslation& image, const std::string& path) {
  const std::string key_file = path.substr(0, path.rfind('.')) + ".key";
  if (!path.ends_with(".pem") || !image.container.files.contains(key_file)) {
    image.set("ssl.keystore.location", path, path);
  } else if (!image.settings.contains("ssl.keystore.location")) {
    image.set("ssl.keystore.certificate.chain", image.text_of(path, "Bitnami's keystore"), path);
    image.set("ssl.keystore.key", image.text_of(key_file, "Bitnami's keystore"), key_file);
  }
}

/// True: a store is mounted where Bitnami's image looks.
bool translate_mounted_stores(ImageTranslation& image) {
  const std::string type = ascii_lower(image.variable("KAFKA_TLS_TYPE"));
  if (!type.empty() && type != "jks" && type != "pem" && type != "pkcs12") {
    image.problems.push_back(fmt::format("KAFKA_TLS_TYPE is \"{}\"; use JKS or PEM", type));
  }
  const std::string keys = mounted_store(image, "keystore", type == "pem");
  std::string trusted(variable_in(image.container.environment, "KAFKA_TLS_TRUSTSTORE_FILE"));
  if (trusted.empty()) trusted = mounted_store(image, "truststore", type == "pem");
  if (!keys.empty()) use_key_store(image, keys);
  if (!trusted.empty()) image.set("ssl.truststore.location", trusted, trusted);
  if (const std::string password = image.variable(password_variable); !password.empty()) {
    const bool is_pem = keys.empty() ? type == "pem" : keys.ends_with(".pem");
    image.set(is_pem ? "ssl.key.password" : "ssl.keystore.password", password, password_variable);
    if (!is_pem && !trusted.ends_with(".pem")) {
      image.set("ssl.truststore.password", password, password_variable);
    }
  }
  return !keys.empty() || !trusted.empty();
}

void set_client_auth(ImageTranslation& image, const std::string& key, const std::string& variable) {
  const std::string wanted = ascii_lower(image.variable(variable));
  if (wanted.empty() || image.set(key, wanted, variable)) return;
  if (ascii_lower(image.value(key)) == wanted) return;
  image.problems.push_back(fmt::format("{} is {}, but {} sets {} to {}; remove one of them",
                                       variable, wanted, image.settings.find(key)->where, key,
                                       image.value(key)));
}

/// Bitnami's image generates its settings only where no server.properties is mounted.
bool has_bitnami_defaults(const ImageTranslation& image, bool has_mounted_store) {
  const bool has_own_file = std::ranges::any_of(image.settings.all(), [](const auto& entry) {
    const config::Setting& setting = entry.second;
    return setting.origin == config::Origin::file && !setting.key.ends_with("sasl.jaas.config") &&
           !setting.where.starts_with(image_defaults_file);
  });
  const bool has_variable = std::ranges::any_of(image.container.environment, [](const auto& one) {
    return one.first.starts_with("KAFKA_CFG_") || one.first.starts_with("KAFKA_TLS_") ||
           one.first.starts_with(password_variable);
  });
  return !has_own_file && (has_variable || has_mounted_store);
}

void require_certificates_by_default(ImageTranslation& image) {
  const std::vector<ImageListener> listeners = image.listeners();
  const auto affected = std::ranges::find_if(listeners, [&](const ImageListener& listener) {
    return listener.protocol == "SSL" && !image.settings.contains(listener.key("ssl.client.auth"));
  });
  if (affected == listeners.end() || image.settings.contains("ssl.client.auth")) return;
  image.set_default("ssl.client.auth", "required", "the default of KAFKA_TLS_CLIENT_AUTH");
  const bool has_trust = std::ranges::any_of(image.settings.all(), [](const auto& entry) {
    return entry.first.ends_with("ssl.truststore.location") ||
           entry.first.ends_with("ssl.truststore.certificates");
  });
  if (has_trust) return;
  image.problems.push_back(
      fmt::format("listener {} requires client certificates, as in Bitnami's image, but there is "
                  "no truststore; mount kafka.truststore.jks or kafka.truststore.pem, or set "
                  "KAFKA_TLS_CLIENT_AUTH=none",
                  affected->name));
}

void translate_client_auth(ImageTranslation& image) {
  constexpr std::string_view prefix = "KAFKA_TLS_";
  constexpr std::string_view suffix = "_CLIENT_AUTH";
  set_client_auth(image, "ssl.client.auth", std::string(client_auth_variable));
  const std::vector<ImageListener> listeners = image.listeners();
  for (const auto& [name, value] : image.container.environment) {
    if (!name.starts_with(prefix) || !name.ends_with(suffix) || name == client_auth_variable)
      continue;
    const std::string listener =
        name.substr(prefix.size(), name.size() - prefix.size() - suffix.size());
    const auto found = std::ranges::find(listeners, listener, &ImageListener::name);
    if (found != listeners.end() && !found->protocol.ends_with("SSL") && value != "none" &&
        !value.empty()) {
      image.problems.push_back(fmt::format(
          "{} requests client certificates, but listener {} is {}; map it to SSL or SASL_SSL", name,
          listener, found->protocol));
    }
    set_client_auth(image, ImageListener{listener, ""}.key("ssl.client.auth"), name);
  }
}

}  // namespace

bool is_store_variable(std::string_view name) {
  if (names_store(name) || names_store_password(name)) return true;
  if (name.starts_with("KAFKA_TLS_") && name.ends_with("_CLIENT_AUTH")) return true;
  if (name.ends_with("_FILE")) name.remove_suffix(std::string_view("_FILE").size());
  return name == "KAFKA_TLS_TYPE" || name == "KAFKA_TLS_TRUSTSTORE" || name == password_variable ||
         name == client_auth_variable;
}

void add_store_files(const Environment& environment, std::vector<std::string>& files) {
  for (const auto& [name, file] : environment) {
    if (names_store_password(name) && !file.empty()) files.push_back(secret_path(file));
  }
  for (const std::string_view folder : bitnami_config_folders) {
    files.push_back(mounted_path(folder, "keystore", "key"));
    for (const std::string_view ending : store_endings) {
      files.push_back(mounted_path(folder, "keystore", ending));
      files.push_back(mounted_path(folder, "truststore", ending));
    }
  }
}

void translate_stores(ImageTranslation& image) {
  translate_secrets(image);
  const bool has_mounted_store = translate_mounted_stores(image);
  translate_client_auth(image);
  if (has_bitnami_defaults(image, has_mounted_store)) require_certificates_by_default(image);
}

}  // namespace cairn::security
