import type { ExecOptions, ExecResult } from '../command.ts'

/**
 * The outcome of a TCP connection attempt. `refused` means that the packet got through but nothing listens,
 * and `filtered` means no response in time.
 */
export type PortState = 'open' | 'refused' | 'filtered' | 'unreachable'

/**
 * Anything that can run commands on the lab's network: a host, the admin machine, the outside machine or the
 * router.
 */
export type CommandRunner = {
  readonly exec: (argv: readonly string[], options?: ExecOptions) => Promise<ExecResult>
}

/**
 * Runs bash without startup files. Bash treats a socket on stdin as a remote login, and the user's rc files
 * could take seconds.
 */
const shell = (script: string, seconds = 3): readonly string[] => [
  'timeout',
  String(seconds),
  'bash',
  '--norc',
  '-c',
  script,
]

const dial = async (from: CommandRunner, target: string, seconds: number): Promise<PortState> => {
  const { code, stderr } = await from.exec(shell(`exec 3<>/dev/tcp/${target}`, seconds))
  if (code === 0) return 'open'
  if (code === 124) return 'filtered'
  return stderr.includes('refused') ? 'refused' : 'unreachable'
}

/**
 * Tries one TCP connection with a 1.2 s timeout, for tests that must probe during the short time in which new
 * firewall rules are on trial.
 */
export const dialTcpOnce = (from: CommandRunner, ip: string, port: number): Promise<PortState> =>
  dial(from, `${ip}/${String(port)}`, 1.2)

/** Opens a new TCP connection and waits 3 s. Retries once, because a busy machine occasionally drops a packet. */
export const dialTcp = async (from: CommandRunner, ip: string, port: number): Promise<PortState> => {
  const target = `${ip}/${String(port)}`
  const answer = await dial(from, target, 3)
  return answer === 'filtered' ? dial(from, target, 3) : answer
}

/** Returns the TCP ports that no firewall blocks, whether or not something listens on them. */
export const reachablePortsFrom = async (
  from: CommandRunner,
  ip: string,
  ports: readonly number[],
): Promise<readonly number[]> => {
  const answers = await Promise.all(ports.map((port) => dialTcp(from, ip, port)))
  return ports.filter((_, index) => answers[index] === 'open' || answers[index] === 'refused')
}

const UDP_WATCH_TABLE =
  'table inet lab-seen { set from { type ipv4_addr; flags dynamic; size 256; }; chain in { type filter hook input priority 10; policy accept; meta l4proto udp udp dport PORT update @from { ip saddr }; }; }'

/**
 * Records the source addresses of the UDP datagrams that pass all of a host's firewalls to a port. `sources`
 * lists them, and `end` removes the rule.
 */
export const watchUdp = async (
  on: CommandRunner,
  port: number,
): Promise<{ readonly sources: () => Promise<readonly string[]>; readonly end: () => Promise<void> }> => {
  const result = await on.exec(['nft', '-f', '-'], { stdin: UDP_WATCH_TABLE.replace('PORT', String(port)) })
  if (result.code !== 0) throw new Error(result.stderr)
  return {
    sources: async () =>
      (await on.exec(['nft', 'list', 'set', 'inet', 'lab-seen', 'from'])).stdout.match(
        /\d+\.\d+\.\d+\.\d+/g,
      ) ?? [],
    end: async () => {
      await on.exec(['nft', 'delete', 'table', 'inet', 'lab-seen'])
    },
  }
}

/** Sends three UDP datagrams to a port. */
export const sendUdp = async (from: CommandRunner, ip: string, port: number): Promise<void> => {
  await from.exec(shell(`for n in 1 2 3; do echo x >/dev/udp/${ip}/${String(port)}; done`))
}

/** Sends UDP from each sender to a host's port, and returns the source addresses that got through. */
export const udpSourcesReaching = async (
  on: CommandRunner & { readonly address: string },
  port: number,
  senders: readonly CommandRunner[],
): Promise<readonly string[]> => {
  const watch = await watchUdp(on, port)
  for (const sender of senders) await sendUdp(sender, on.address, port)
  const sources = await watch.sources()
  await watch.end()
  return sources.toSorted()
}

/** Returns a URL's HTTP status, or 0 if there is no response within 3 s. */
export const httpStatusAt = async (from: CommandRunner, url: string): Promise<number> =>
  Number(
    (
      await from.exec([
        'curl',
        '-sk',
        '--noproxy',
        '*',
        '-m',
        '3',
        '-o',
        '/dev/null',
        '-w',
        '%{http_code}',
        url,
      ])
    ).stdout,
  )
