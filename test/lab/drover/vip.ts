import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Host } from '../host.ts'
import { until } from '../until.ts'
import type { Site } from './site.ts'

/**
 * The virtual IP provider to test. kube-vip runs as a pod, so it needs a real k3s and `kube-vip.tar` in
 * `K3S_IMAGES`.
 */
export const VIP_PROVIDER =
  process.env['K3S_BIN'] !== undefined && existsSync(join(process.env['K3S_IMAGES'] ?? '', 'kube-vip.tar'))
    ? 'kube-vip'
    : 'keepalived'

/** Returns the Debian packages that hosts need for a virtual IP provider. */
export const vipPackagesFor = (provider: string): readonly string[] =>
  provider === 'keepalived' ? ['keepalived'] : []

/** Returns the powered-on hosts that currently have the address. */
export const vipHoldersOf = async ({ lab }: Site, address: string): Promise<readonly Host[]> => {
  const on = lab.hosts().filter((one) => one.leader() !== undefined)
  const outputs = await Promise.all(on.map((one) => one.must('ip -4 -o address')))
  return on.filter((_, at) => outputs[at]?.includes(` ${address}/`))
}

/** Waits until exactly one host has the address and it isn't the host named `except`. */
export const waitForVipHolder = (site: Site, address: string, except = ''): Promise<Host> =>
  until(
    'one server to have the address',
    async () => {
      const [first, ...more] = await vipHoldersOf(site, address)
      return first !== undefined && first.name !== except && more.length === 0 ? first : null
    },
    { limitMs: 180_000, everyMs: 500 },
  )
