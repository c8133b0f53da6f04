<?php
// Add one to the stock, under a lock with the option that the first argument names.

require 'Symfony/Component/Lock/autoload.php'; // from Debian's package php-symfony-lock

use Symfony\Component\Lock\LockFactory;
use Symfony\Component\Lock\Store\RedisStore;

[, $option, $seconds] = $argv;
try {
    $redis = new Redis();
    $redis->connect('127.0.0.1', 6379);
    $ttl = ['fraction' => 2.9, 'renewal' => 30.0][$option];
    $lock = (new LockFactory(new RedisStore($redis)))->createLock('lock:stock', $ttl);
    $lock->acquire(true);
    echo "working\n";
    $stock = (int) $redis->get('stock');
    for ($left = (float) $seconds; $left > 15; $left -= 15) {
        sleep(15); // a step of the actual work
        $lock->refresh();
    }
    usleep((int) ($left * 1e6));
    $redis->set('stock', $stock + 1);
    echo 'stock: ' . ($stock + 1) . "\n";
    $lock->release();
} catch (Exception $error) {
    echo 'error: ' . strtr($error->getMessage(), "\n", ' ') . "\n";
    exit(1);
}
