import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { BenchRow } from './row.ts'

/**
 * Measures an idle agent that manages a firewall and a snapshot schedule. Runs in separate namespaces and
 * takes three minutes.
 */
export const measureAgentWithFirewall = async (): Promise<readonly BenchRow[]> => {
  const script = fileURLToPath(new URL('firewall/guarded-host.ts', import.meta.url))
  return JSON.parse(
    execFileSync('unshare', ['--net', '--mount', process.execPath, script]).toString(),
  ) as BenchRow[]
}
