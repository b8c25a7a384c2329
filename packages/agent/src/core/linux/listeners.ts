import type { Port } from '@drover/protocol/inspections'

export type Socket = Port & { readonly programs: readonly string[]; readonly pid: string | null }

const LOCAL_ADDRESS = /^(?:127\.|\[::1\]|\[::ffff:127\.|\[fe80)|%lo:/

/** Parses the output of `ss -Hltunp`, without the sockets that only this host can reach. */
export const parseListeningSockets = (output: string): readonly Socket[] =>
  output.split('\n').flatMap((line): Socket[] => {
    const [proto, , , , local = ''] = line.trim().split(/\s+/)
    const port = Number(/:(\d+)$/.exec(local)?.[1] ?? 0)
    if ((proto !== 'tcp' && proto !== 'udp') || port === 0 || LOCAL_ADDRESS.test(local)) return []
    const users = [...line.matchAll(/\("([^"]*)",pid=(\d+)/g)]
    return [{ proto, port, programs: users.map(([, name = '']) => name), pid: users[0]?.[2] ?? null }]
  })

/** Parses the ports in the output of `systemctl list-sockets --no-legend`. */
export const parseSocketUnitPorts = (output: string): readonly number[] =>
  [...output.matchAll(/^[\da-f.:[\]]+:(\d+)\s/gm)].map(([, port]) => Number(port))
