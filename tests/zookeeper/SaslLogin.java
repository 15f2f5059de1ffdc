// Attempts a SASL login with Apache's Java client. Exits with 0 if the client reports AuthFailed.
//   java -Djava.security.auth.login.config=FILE SaslLogin.java HOST:PORT
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;

public class SaslLogin {
    public static void main(String[] arguments) throws Exception {
        BlockingQueue<KeeperState> states = new ArrayBlockingQueue<>(100);
        new ZooKeeper(arguments[0], 20000, event -> states.offer(event.getState()));
        KeeperState first = states.poll(60, TimeUnit.SECONDS);
        KeeperState second = states.poll(60, TimeUnit.SECONDS);
        System.out.println(first + ", " + second);
        System.exit(first == KeeperState.SyncConnected && second == KeeperState.AuthFailed ? 0 : 1);
    }
}
