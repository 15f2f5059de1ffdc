// Curator's recipes, as its manual shows them: java -cp … CuratorRecipes.java HOST:PORT
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.barriers.DistributedDoubleBarrier;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.cache.CuratorCacheListener;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.nodes.PersistentNode;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.zookeeper.CreateMode;

public class CuratorRecipes {
    static CuratorFramework connect(String servers) throws Exception {
        CuratorFramework client = CuratorFrameworkFactory.newClient(servers, new ExponentialBackoffRetry(100, 10));
        client.start();
        expect(client.blockUntilConnected(60, TimeUnit.SECONDS), "a client connects");
        return client;
    }

    static void expect(boolean holds, String what) {
        if (holds) return;
        System.err.println("not so: " + what);
        System.exit(1);
    }

    static void lock(CuratorFramework one, CuratorFramework other) throws Exception {
        InterProcessMutex mine = new InterProcessMutex(one, "/lock");
        InterProcessMutex theirs = new InterProcessMutex(other, "/lock");
        mine.acquire();
        expect(!theirs.acquire(200, TimeUnit.MILLISECONDS), "one holds a lock");
        mine.release();
        expect(theirs.acquire(60, TimeUnit.SECONDS), "the other has it next");
        theirs.release();
    }

    static void lead(CuratorFramework one, CuratorFramework other) throws Exception {
        LeaderLatch first = new LeaderLatch(one, "/leader", "first");
        LeaderLatch second = new LeaderLatch(other, "/leader", "second");
        first.start();
        expect(first.await(60, TimeUnit.SECONDS), "the first one leads");
        second.start();
        first.close();
        expect(second.await(60, TimeUnit.SECONDS), "then the second one");
        second.close();
    }

    static void cache(CuratorFramework one, CuratorFramework other) throws Exception {
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch made = new CountDownLatch(2);
        CountDownLatch changed = new CountDownLatch(1);
        List<String> told = new ArrayList<>();
        CuratorCache cache = CuratorCache.build(one, "/cached");
        cache.listenable().addListener(CuratorCacheListener.builder()
            .forInitialized(begun::countDown)
            .forAll((type, before, after) -> {
                synchronized (told) { told.add(type.name()); }
                (type == CuratorCacheListener.Type.NODE_CREATED ? made : changed).countDown();
            }).build());
        cache.start();
        expect(begun.await(60, TimeUnit.SECONDS), "a cache begins");
        other.create().creatingParentsIfNeeded().forPath("/cached/a", "1".getBytes());
        // Wait first: if the cache read the node only after the change, it would report no change event.
        expect(made.await(60, TimeUnit.SECONDS), "a cache is told of new nodes: " + told);
        other.setData().forPath("/cached/a", "2".getBytes());
        expect(changed.await(60, TimeUnit.SECONDS), "a cache is told of a change: " + told);
        cache.close();
    }

    static void count(CuratorFramework one, CuratorFramework other) throws Exception {
        DistributedAtomicLong mine = new DistributedAtomicLong(one, "/count", new ExponentialBackoffRetry(10, 10));
        DistributedAtomicLong theirs = new DistributedAtomicLong(other, "/count", new ExponentialBackoffRetry(10, 10));
        for (int i = 0; i < 10; ++i) {
            expect(mine.increment().succeeded() && theirs.increment().succeeded(), "a counter counts");
        }
        expect(mine.increment().postValue() == 21, "together");
    }

    static void meet(CuratorFramework one, CuratorFramework other) throws Exception {
        AtomicInteger inside = new AtomicInteger();
        Thread partner = new Thread(() -> {
            try {
                DistributedDoubleBarrier barrier = new DistributedDoubleBarrier(other, "/barrier", 2);
                barrier.enter();
                inside.incrementAndGet();
                barrier.leave();
            } catch (Exception problem) {
                problem.printStackTrace();
            }
        });
        partner.start();
        DistributedDoubleBarrier barrier = new DistributedDoubleBarrier(one, "/barrier", 2);
        expect(barrier.enter(60, TimeUnit.SECONDS), "two meet at a barrier");
        expect(barrier.leave(60, TimeUnit.SECONDS), "and leave together");
        partner.join();
        expect(inside.get() == 1, "the other one was there");
    }

    public static void main(String[] arguments) throws Exception {
        try (CuratorFramework one = connect(arguments[0]); CuratorFramework other = connect(arguments[0])) {
            lock(one, other);
            lead(one, other);
            cache(one, other);
            count(one, other);
            meet(one, other);
            InterProcessSemaphoreV2 semaphore = new InterProcessSemaphoreV2(one, "/semaphore", 1);
            semaphore.returnLease(semaphore.acquire());
            PersistentNode node = new PersistentNode(one, CreateMode.EPHEMERAL, false, "/here", "x".getBytes());
            node.start();
            expect(node.waitForInitialCreate(60, TimeUnit.SECONDS), "a node is kept");
            node.close();
            one.transaction().forOperations(one.transactionOp().create().forPath("/t", "1".getBytes()),
                                            one.transactionOp().delete().forPath("/t"));
        }
        System.out.println("all recipes work");
    }
}
