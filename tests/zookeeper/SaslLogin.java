// Apache's client in Java asks for SASL. It ends well if the client gives up as its login has failed.
//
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
