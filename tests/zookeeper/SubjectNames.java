// Prints the name that Apache ZooKeeper derives from each certificate file, in UTF-8 and Base64.
import java.io.FileInputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Base64;

public class SubjectNames {
    public static void main(String[] files) throws Exception {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        for (String file : files) {
            try (FileInputStream in = new FileInputStream(file)) {
                String name = ((X509Certificate) factory.generateCertificate(in)).getSubjectX500Principal().getName();
                System.out.println(Base64.getEncoder().encodeToString(name.getBytes(StandardCharsets.UTF_8)));
            }
        }
    }
}
