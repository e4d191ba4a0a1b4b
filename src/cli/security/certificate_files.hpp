// SPDX-License-Identifier: Apache-2.0
// A folder with an authority of one's own and the certificates that it has made, as Kafka's keys
// take them: NAME.pem is a key store with the private key in it, authority.pem a trust store. Files
// with keys can be read by their owner alone. Owner: the command.
#pragma once

#include <cairn/base/result.hpp>
#include <cairn/security/issue.hpp>

#include "core/cli.hpp"

namespace cairn::cli {

/// A file that others on this machine cannot read, in the place of one that was there.
runtime::Task<Result<>> write_secret_file(runtime::Disk& disk, std::string path,
                                          std::string content);

class CertificateFiles {
 public:
  CertificateFiles(Session& session, std::string directory)
      : session_(session), directory_(std::move(directory)) {}

  std::string key_store(std::string_view name) const;
  std::string trust_store() const { return directory_ + "/authority.pem"; }

  /// Makes the authority, too, if there is none. Else why not, with the file.
  runtime::Task<Result<>> issue(security::CertificateWish wish);

 private:
  runtime::Task<Result<security::IssuedCertificate>> authority(WallTime now);

  Session& session_;
  std::string directory_;
};

}  // namespace cairn::cli
