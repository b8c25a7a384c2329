import { spawn } from 'node:child_process'
import { once } from 'node:events'
import type { FakeK3sContext } from '../context.ts'

/** A running etcd; `ended` resolves with its exit code, or null after a signal. */
export type EtcdProcess = { readonly ended: Promise<number | null>; readonly stop: () => Promise<void> }

/**
 * Kills etcd when its parent exits for any reason, detected as EOF on a stdin pipe that is never written to.
 * The shell execs etcd, so signals reach etcd directly.
 */
const SCRIPT = 'exec 3<&0 </dev/null; (read -r _ <&3; kill -KILL $$ 2>/dev/null) & exec 3<&-; exec "$@"'

const STOP_TIMEOUT_MS = 5000

/** Starts etcd with a config file. By default it logs to this process's output. */
export function startEtcd(
  context: FakeK3sContext,
  configFile: string,
  log: 'inherit' | 'ignore' = 'inherit',
): EtcdProcess {
  const child = spawn('/bin/sh', ['-c', SCRIPT, 'etcd', context.settings.etcd, '--config-file', configFile], {
    stdio: ['pipe', log, log],
  })
  const ended = once(child, 'exit').then(([code]: unknown[]) => {
    child.stdin.destroy()
    return typeof code === 'number' ? code : null
  })
  return {
    ended,
    stop: async () => {
      if (child.exitCode !== null || child.signalCode !== null) return
      child.kill('SIGTERM')
      const killTimer = setTimeout(() => child.kill('SIGKILL'), STOP_TIMEOUT_MS)
      await ended
      clearTimeout(killTimer)
    },
  }
}
