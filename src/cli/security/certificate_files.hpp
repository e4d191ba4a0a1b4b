// SPDX-License-Identifier: Apache-2.0
// A directory with a local CA and the certificates that it has issued, in the format of Kafka's
// ssl.* keys. NAME.pem is a keystore that includes the private key, and authority.pem is a
// truststore. Only the file owner can read files with keys. Owner: the command.
#pragma once

#include <cairn/base/result.hpp>
#include <cairn/security/issue.hpp>

#include "core/cli.hpp"

namespace cairn::cli {

/// Replaces the file with one that only its owner can read.
runtime::Task<Result<>> write_secret_file(runtime::Disk& disk, std::string path,
                                          std::string content);

class CertificateFiles {
 public:
  CertificateFiles(Session& session, std::string directory)
      : session_(session), directory_(std::move(directory)) {}

  std::string key_store(std::string_view name) const;
  std::string trust_store() const { return directory_ + "/authority.pem"; }

  /// Also creates the CA if there is none. The error names the file.
  runtime::Task<Result<>> issue(security::CertificateWish wish);

 private:
  runtime::Task<Result<security::IssuedCertificate>> authority(WallTime now);

  Session& session_;
  std::string directory_;
};

/// A path as a value of a properties file, which Java reads as Latin-1.
std::string path_property(std::string_view path);

}  // namespace cairn::cli
