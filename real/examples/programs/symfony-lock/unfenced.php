<?php
// Add one to the stock, one worker at a time.

require 'Symfony/Component/Lock/autoload.php'; // from Debian's package php-symfony-lock

use Symfony\Component\Lock\LockFactory;
use Symfony\Component\Lock\Store\RedisStore;

function report(string $label, Exception $error): void
{
    echo "$label: " . strtr($error->getMessage(), "\n", ' ') . "\n";
}

function addOne(Redis $redis, float $seconds): void
{
    echo "working\n";
    $stock = (int) $redis->get('stock');
    checkReply($redis);
    usleep((int) ($seconds * 1e6)); // the actual work
    $redis->set('stock', $stock + 1);
    checkReply($redis);
    echo 'stock: ' . ($stock + 1) . "\n";
}

// For some error replies, phpredis returns false and throws nothing.
function checkReply(Redis $redis): void
{
    if ($error = $redis->getLastError()) {
        throw new RuntimeException($error);
    }
}

try {
    $redis = new Redis();
    $redis->connect('127.0.0.1', 6379);
    $lock = (new LockFactory(new RedisStore($redis)))->createLock('lock:stock');
    // acquire(true) would wait for ever.
    for ($attempt = 1; !$lock->acquire(); $attempt++) {
        if ($attempt === 3000) {
            throw new RuntimeException('the lock is still taken after ten minutes');
        }
        usleep(200_000);
    }
} catch (Exception $error) {
    report('error', $error);
    exit(1);
}
try {
    addOne($redis, (float) ($argv[1] ?? 0.5));
} catch (Exception $error) {
    report('error', $error);
}
try {
    $lock->release();
} catch (Exception $error) {
    report('release failed', $error);
}
exit(isset($error) ? 1 : 0);
