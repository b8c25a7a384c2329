import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { stdoutOrThrow } from './command.ts'
import { readHostStates } from './lab-state.ts'
import type { Lab } from './lab.ts'
import { runInNamespace } from './network.ts'

/** The limits of a line. Loss and bandwidth apply to each direction. */
export type LineQuality = {
  readonly roundTripMs: number
  /** In whole percent. */
  readonly lossPercent?: number
  readonly megabitsPerSecond?: number
}

/** A poor but ordinary connection to a distant server. */
export const SLOW_LINE: LineQuality = { roundTripMs: 300, lossPercent: 2, megabitsPerSecond: 5 }

/** A daemon would otherwise keep the output of the command that started it open. */
const DETACHED = '</dev/null >/dev/null 2>&1'

/** A machine's port on one of the router's bridges. */
type BridgePort = { readonly bridge: string; readonly port: string }

// The loss is applied where frames leave the wire, because a bridge sees up to 64 kB of TCP as one packet.
const limitCommands = (tap: string, { lossPercent = 0, megabitsPerSecond }: LineQuality): string[] => {
  const loss = `meta protocol { ip, ip6 } numgen random mod 100 < ${String(lossPercent)} drop`
  const chain = `chain ${tap} { type filter hook ingress device ${tap} priority 0; ${loss}; }`
  const bucket = `tbf rate ${String(megabitsPerSecond)}mbit burst 16kb latency 200ms`
  return [
    ...(lossPercent === 0 ? [] : [`nft 'table netdev line { ${chain}; }'`]),
    ...(megabitsPerSecond === undefined ? [] : [`tc qdisc add dev ${tap} root ${bucket}`]),
  ]
}

/**
 * Puts a wire between a port and its bridge: two TAP interfaces that VDE's wirefilter connects, because not
 * every kernel has netem. The port moves to the bridge `PORT-line`, where `keep-host.sh` looks for it.
 */
const insertLine = async (lab: Lab, { bridge, port }: BridgePort, quality: LineQuality): Promise<void> => {
  const sockets = join(lab.folder, 'net', `line-${port}`)
  mkdirSync(sockets)
  const near = `${port}-near`
  const far = `${port}-far`
  const commands = [
    // VDE passes frames through datagram sockets, whose default queue of 10 would drop bursts.
    'echo 4096 >/proc/sys/net/unix/max_dgram_qlen',
    ...[near, far].flatMap((tap) => [
      `ip tuntap add ${tap} mode tap`,
      `vde_switch --daemon --hub --tap ${tap} --sock ${sockets}/${tap} ${DETACHED}`,
      ...limitCommands(tap, quality),
    ]),
    `wirefilter --daemon -v ${sockets}/${near}:${sockets}/${far} -d ${String(quality.roundTripMs / 2)} ${DETACHED}`,
    // With ARP, this bridge would answer for the router, and packets would bypass the wire.
    `ip link add ${port}-line up arp off type bridge forward_delay 0`,
    `ip link set ${near} master ${bridge} up`,
    `ip link set ${far} master ${port}-line up`,
    `ip link set ${port} master ${port}-line`,
  ]
  stdoutOrThrow(commands, await lab.router.exec(['sh', '-euc', commands.join('\n')]))
}

/** Limits the line between the router and the outside machine, until the lab closes. */
export const slowDownOutside = (lab: Lab, quality: LineQuality): Promise<void> =>
  insertLine(lab, { bridge: 'out0', port: 'stranger' }, quality)

/** Gives the present hosts this round trip to each other, and half of it to the router and the admin machine. */
export const separateHosts = async (lab: Lab, roundTripMs: number): Promise<void> => {
  for (const nic of readHostStates(lab.name).flatMap(({ nics }) => nics))
    await insertLine(lab, nic, { roundTripMs: roundTripMs / 2 })
}

/** Limits everything that the site receives from the outside machine, without adding a delay. */
export const limitDownloads = async (lab: Lab, mbit: number): Promise<void> => {
  await runInNamespace(lab.name, 'stranger', [
    'tc qdisc add dev eth0 root handle 1: htb default 1',
    `tc class add dev eth0 parent 1: classid 1:1 htb rate ${String(mbit)}mbit burst 128k cburst 128k quantum 60000`,
  ])
}
