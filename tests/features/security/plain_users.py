# SPDX-License-Identifier: Apache-2.0
"""The `cairn` command, run as one of several users of a SASL_PLAINTEXT listener."""
from protection import ADMIN, PASSWORD, cairn_as, client_settings, write_properties


class Users:
    """`files` has the client.properties of ADMIN and of each user in `passwords`."""

    def __init__(self, folder, bootstrap, **passwords):
        self.folder, self.bootstrap = folder, bootstrap
        self.files = {name: write_properties(folder / f"{name}.properties", client_settings("SASL_PLAINTEXT", "PLAIN", None, name, secret))
                      for name, secret in {ADMIN: PASSWORD, **passwords}.items()}

    def attempt(self, user, *words, stdin=None):
        return cairn_as(self.files[user], self.bootstrap, *words, stdin=stdin)

    def run(self, user, *words, stdin=None):
        code, out, err = self.attempt(user, *words, stdin=stdin)
        assert code == 0, (user, words, out, err)
        return out

    def assert_fails(self, user, *words, why, stdin=None):
        code, out, err = self.attempt(user, *words, stdin=stdin)
        assert code != 0 and why in err, (user, words, out, err)

    def assert_denied(self, user, *words, stdin=None):
        code, out, err = self.attempt(user, *words, stdin=stdin)
        assert code != 0 and any(text in err for text in ("not authorized", "AUTHORIZATION", "uthorization")), (user, words, out, err)

    def create_token(self, user, name, *words):
        """Adds the user `name`, whose client.properties is the output of `cairn token create`. Returns the token's ID."""
        self.files[name] = self.folder / f"{name}.properties"
        self.files[name].write_text(self.run(user, "token", "create", *words))
        return self.files[name].read_text().split()[1]
