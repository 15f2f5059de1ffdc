// Contends for a lock with Curator: java -cp … CuratorLock.java HOST:PORT PATH
// Reads `acquire MILLISECONDS` and `release` from stdin, and prints after each whether it holds the lock.
import java.util.Scanner;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.StandardLockInternalsDriver;
import org.apache.curator.retry.ExponentialBackoffRetry;

public class CuratorLock {
    /** By default, Curator orders only its own lock nodes correctly; see docs/how-to/zookeeper.md. */
    static class ByNumber extends StandardLockInternalsDriver {
        @Override
        public String fixForSorting(String name, String lockName) {
            return name.substring(name.length() - 10);
        }
    }

    public static void main(String[] arguments) throws Exception {
        try (CuratorFramework client =
                 CuratorFrameworkFactory.newClient(arguments[0], new ExponentialBackoffRetry(100, 10))) {
            client.start();
            InterProcessMutex lock = new InterProcessMutex(client, arguments[1], new ByNumber());
            Scanner lines = new Scanner(System.in);
            while (lines.hasNext()) {
                if (lines.next().equals("acquire")) {
                    lock.acquire(lines.nextLong(), TimeUnit.MILLISECONDS);
                } else {
                    lock.release();
                }
                System.out.println(lock.isOwnedByCurrentThread());
            }
        }
    }
}
