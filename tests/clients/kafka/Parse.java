// SPDX-License-Identifier: Apache-2.0
// Kafka's side of parsers_test.py, which describes the lines that this reads and prints. The argument is a scratch file.
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.URIParameter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;

import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.kerberos.KerberosName;
import org.apache.kafka.common.security.kerberos.KerberosShortNamer;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;
import org.apache.kafka.common.utils.Utils;

public class Parse {
    static final HexFormat HEX = HexFormat.of();

    static List<String> fieldsOf(List<AppConfigurationEntry> entries) {
        List<String> fields = new ArrayList<>();
        for (AppConfigurationEntry entry : entries) {
            fields.add(entry.getLoginModuleName());
            new TreeMap<>(entry.getOptions()).forEach((name, value) -> fields.add(name + "=" + value));
        }
        return fields;
    }

    @SuppressWarnings("unchecked")
    static List<String> answer(String kind, List<String> input, Path file) throws Exception {
        String text = input.get(0);
        switch (kind) {
            case "line":
                return fieldsOf(JaasContext.loadClientContext(Map.of("sasl.jaas.config", new Password(text))).configurationEntries());
            case "file":
                for (String option : input.get(1).split(" ")) {
                    String[] property = option.substring(2).split("=", 2);
                    System.setProperty(property[0], property[1]);
                }
                Configuration sections = Configuration.getInstance("JavaLoginConfig", new URIParameter(Files.writeString(file, text).toUri()));
                return fieldsOf(List.of(sections.getAppConfigurationEntry("KafkaServer")));
            case "properties":
                List<String> fields = new ArrayList<>();
                new TreeMap<>(Utils.propsToStringMap(Utils.loadProps(Files.writeString(file, text).toString())))
                    .tailMap("", false)  // no setting has the empty key, which Java makes of a final backslash
                    .forEach((key, value) -> fields.addAll(List.of(key, value)));
                return fields;
            case "ssl":
                return List.of(SslPrincipalMapper.fromRules(text).getName(input.get(1)));
            default:
                List<String> rules = (List<String>) ConfigDef.parseType("rules", text, ConfigDef.Type.LIST);
                return List.of(KerberosShortNamer.fromUnparsedRules("HOME", rules).shortName(KerberosName.parse(input.get(1))));
        }
    }

    public static void main(String[] arguments) throws Exception {
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line; (line = lines.readLine()) != null; ) {
            String[] words = line.split(" ");
            List<String> input = Arrays.stream(words).skip(1).map(word -> new String(HEX.parseHex(word.substring(1)), UTF_8)).toList();
            StringBuilder outcome = new StringBuilder("read");
            try {
                for (String field : answer(words[0], input, Path.of(arguments[0]))) outcome.append(" x" + HEX.formatHex(field.getBytes(UTF_8)));
            } catch (Exception refusal) {
                outcome = new StringBuilder("refused");
            }
            System.out.println(outcome);
        }
    }
}
