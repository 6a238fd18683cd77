<?php
// The programs' side of the conversation that the package comment of test/clients/conformance describes.

function ok(string $step): void
{
    echo "ok $step\n";
}

function equal(mixed $got, mixed $want): void
{
    if ($got !== $want) {
        throw new LogicException('got ' . var_export($got, true) . ', want ' . var_export($want, true));
    }
}

// Returns the exception that a function throws.
function thrown(callable $function): Exception
{
    try {
        $function();
    } catch (Exception $exception) {
        return $exception;
    }
    throw new LogicException('nothing was thrown');
}

// Has the node killed, repeats a read until the client has reconnected, and returns its result.
function survive(callable $read): mixed
{
    echo "kill\n";
    fgets(STDIN);
    for ($deadline = time() + 60; ; usleep(100_000)) {
        try {
            return $read();
        } catch (Exception $exception) {
            if (time() > $deadline) {
                throw $exception;
            }
            error_log($exception->getMessage());
        }
    }
}
