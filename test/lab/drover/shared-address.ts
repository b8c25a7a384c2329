import type { Host } from '../host.ts'
import { until } from '../until.ts'
import type { Site } from './site.ts'

/** kube-vip needs a real k3s, because the stand-in runs no pods. */
export const KEEPER = process.env['K3S_BIN'] === undefined ? 'keepalived' : 'kube-vip'

/** Returns the Debian packages that hosts need for a virtual IP provider. */
export const installedFor = (by: string): readonly string[] => (by === 'keepalived' ? ['keepalived'] : [])

/** Returns the powered-on hosts that currently have the address. */
export const holdersOf = async ({ lab }: Site, address: string): Promise<readonly Host[]> => {
  const on = lab.hosts().filter((one) => one.leader() !== undefined)
  const told = await Promise.all(on.map((one) => one.must('ip -4 -o address')))
  return on.filter((_, at) => told[at]?.includes(` ${address}/`))
}

/** Waits until exactly one host has the address and it isn't the host named `except`. */
export const holderOf = (site: Site, address: string, but = ''): Promise<Host> =>
  until(
    'one server to have the address',
    async () => {
      const [first, ...more] = await holdersOf(site, address)
      return first !== undefined && first.name !== but && more.length === 0 ? first : null
    },
    { limitMs: 180_000, everyMs: 500 },
  )
