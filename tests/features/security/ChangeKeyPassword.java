// SPDX-License-Identifier: Apache-2.0
// Gives one key of a store its own password. Arguments: FILE STORE_PASSWORD ALIAS KEY_PASSWORD
import java.io.File;
import java.io.FileOutputStream;
import java.io.OutputStream;
import java.security.KeyStore;

public class ChangeKeyPassword {
    public static void main(String[] arguments) throws Exception {
        File file = new File(arguments[0]);
        char[] password = arguments[1].toCharArray();
        String alias = arguments[2];
        KeyStore store = KeyStore.getInstance(file, password);
        store.setKeyEntry(alias, store.getKey(alias, password), arguments[3].toCharArray(), store.getCertificateChain(alias));
        try (OutputStream out = new FileOutputStream(file)) {
            store.store(out, password);
        }
    }
}
