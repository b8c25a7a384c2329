import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { median, type BenchRow } from './row.ts'

type Cost = 'boot' | 'apply' | 'commit' | 'member' | 'read' | 'digest'
type Path = { readonly table: boolean } & Readonly<Record<'connectUs' | 'roundTripUs' | 'packetUs', number>>
type Measured = { readonly costs: Readonly<Record<Cost, number>>; readonly paths: readonly Path[] }

const ms = (value: number): string => `${value.toFixed(1)} ms`

const pathRow = (
  name: string,
  paths: readonly Path[],
  [unit, of]: readonly [string, (path: Path) => number],
): BenchRow => {
  const [without, withTable] = [false, true].map((table) =>
    median(paths.filter((path) => path.table === table).map(of)),
  )
  return {
    name,
    value: `${(withTable ?? 0).toFixed(1)} ${unit}, ${(without ?? 0).toFixed(1)} without the table`,
    ratio: `${((withTable ?? 0) / (without ?? Number.NaN)).toFixed(2)} x without`,
  }
}

/**
 * Measures firewall transactions with 1,000 members in a separate network namespace, and the per-packet
 * overhead of Drover's nftables table.
 */
export const measureFirewall = async (): Promise<readonly BenchRow[]> => {
  const script = fileURLToPath(new URL('firewall/in-namespace.ts', import.meta.url))
  const { costs, paths } = JSON.parse(
    execFileSync('unshare', ['--net', process.execPath, script]).toString(),
  ) as Measured
  return [
    { name: 'firewall: apply (stage), 1,000 members', value: ms(costs.apply), limit: '<= 150 ms' },
    { name: 'firewall: commit, 1,000 members', value: ms(costs.commit) },
    { name: 'firewall: load at boot, 1,000 members', value: ms(costs.boot) },
    { name: 'firewall: one member of 1,000 leaves', value: ms(costs.member) },
    { name: 'firewall: read back and judge, 1,000 members', value: ms(costs.read) },
    { name: 'firewall: digest of 1,000 members', value: ms(costs.digest) },
    pathRow('firewall: a new TCP connection', paths, ['us', ({ connectUs }) => connectUs]),
    pathRow('firewall: a UDP round trip', paths, ['us', ({ roundTripUs }) => roundTripUs]),
    pathRow('firewall: packets a second', paths, ['thousand', ({ packetUs }) => 1000 / packetUs]),
  ]
}
