// SPDX-License-Identifier: Apache-2.0
// Looks up functions in a library that was loaded at run time. Kerberos and libcurl are loaded that
// way, so that a node that uses neither does not need or map them.
#pragma once

#include <dlfcn.h>

namespace cairn::runtime {

class Symbols {
 public:
  explicit Symbols(void* of) : of_(of) {}

  template <class Pointer>
  void find(const char* name, Pointer& into) {
    into = reinterpret_cast<Pointer>(::dlsym(of_, name));
    if (into == nullptr) missing_ = name;
  }
  /// The last name that was not found; null if all were.
  const char* missing() const { return missing_; }

 private:
  void* of_;
  const char* missing_ = nullptr;
};

}  // namespace cairn::runtime
