// Loads the rules into real nftables, in two network namespaces: the host, and a peer on each of its links.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { rulesetDigests, type Ruleset } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { replaceTableCommands } from '../../packages/agent/src/core/firewall/commands.ts'
import type { RuleForm } from '../../packages/agent/src/core/firewall/generation.ts'
import { renderNftTransaction } from '../../packages/agent/src/core/firewall/nft.ts'
import { firewallStateOf } from '../../packages/agent/src/core/firewall/state.ts'
import { parseNftTable } from '../../packages/agent/src/core/firewall/table.ts'
import { skipOrFail } from './skip-or-fail.ts'

const ADMIN_PORT = 22
const CLOSED_PORT = 2379
const OLDER: Ruleset = {
  guarded: ['eth0', 'eth1'],
  admins: ['192.168.1.0/24'],
  nodes: ['192.168.1.5'],
  servers: ['192.168.1.5'],
  overlay: ['10.42.0.0/15', 'fd42::/48'],
  admit: [{ from: 'admins', proto: 'udp', ports: [ADMIN_PORT] }],
  plannedNetworks: ['172.20.1.0/24', '192.168.1.0/24'],
}
const RULES: Ruleset = { ...OLDER, nodeInterface: 'eth1', localNames: true }

/** Counts the datagrams before and after Drover's chain. */
const COUNTERS = `table ip count; delete table ip count; table ip count {
  chain before { type filter hook prerouting priority -120; meta l4proto udp counter; }
  chain after { type filter hook prerouting priority -100; meta l4proto udp counter; }
}`

describe.skipIf(skipOrFail())('the firewall on interfaces that change', () => {
  const namespaces = {} as Record<'host' | 'peer', ChildProcess>
  const run = (name: keyof typeof namespaces, script: string, input = ''): string =>
    execFileSync('nsenter', ['-t', String(namespaces[name].pid), '-n', 'bash', '-ec', script], {
      input,
      encoding: 'utf8',
    })
  const load = (ruleset: Ruleset, form?: RuleForm) =>
    run('host', 'nft -j "$(cat)"', renderNftTransaction(replaceTableCommands(ruleset, form)))
  const readBack = () => firewallStateOf(parseNftTable(run('host', 'nft -j list table inet drover'))).active
  const countOf = (chain: string): number =>
    Number(/packets (\d+)/.exec(run('host', `nft list chain ip count ${chain}`))?.[1])

  type Link = { readonly name: string; readonly net: string; readonly isBridge?: true }
  const passes = async ({ name, net, isBridge }: Link, port: number): Promise<boolean> => {
    const veth = isBridge ? 'port0' : name
    run(
      'host',
      `nft "$(cat)"; ip link add ${veth} up type veth peer name peer0 netns ${String(namespaces.peer.pid)}
      ${isBridge ? `ip link add ${name} up type bridge; ip link set ${veth} master ${name}` : ''}
      ip addr add ${net}.5/24 dev ${name}`,
      COUNTERS,
    )
    run('peer', `ip addr add ${net}.50/24 dev peer0; ip link set peer0 up`)
    await expect
      .poll(() => run('peer', `echo >/dev/udp/${net}.5/${String(port)}`) === '' && countOf('before'))
      .toBeGreaterThan(0)
    const hasPassed = countOf('after') > 0
    run('host', `ip link del ${veth}; ${isBridge ? `ip link del ${name}` : ''}`)
    return hasPassed
  }

  beforeAll(async () => {
    for (const name of ['host', 'peer'] as const) {
      const child = spawn('unshare', ['-n', 'sh', '-c', 'echo; exec cat'])
      namespaces[name] = child
      await once(child.stdout, 'data')
    }
    load(RULES)
  })
  afterAll(() => Object.values(namespaces).forEach((child) => child.kill()))

  it.each<[string, Link, number, boolean]>([
    ['the node interface in a new network', { name: 'eth1', net: '192.168.7' }, ADMIN_PORT, true],
    ['another interface in a new network', { name: 'eth0', net: '172.20.2' }, ADMIN_PORT, false],
    ["a renamed interface in the admins' network", { name: 'enp3s0', net: '192.168.1' }, ADMIN_PORT, true],
    ['a renamed interface', { name: 'enp3s0', net: '192.168.1' }, CLOSED_PORT, false],
    ['a new USB adapter', { name: 'enx00e04c680001', net: '172.20.3' }, ADMIN_PORT, false],
    ['Tailscale', { name: 'tailscale0', net: '100.64.0' }, CLOSED_PORT, true],
    ['WireGuard', { name: 'wg0', net: '10.8.0' }, ADMIN_PORT, true],
    ['a bridge with any name', { name: 'podman1', net: '10.89.0', isBridge: true }, CLOSED_PORT, true],
    ["a pod's link with any name", { name: 'pod1', net: '10.42.0' }, CLOSED_PORT, true],
    ["a pod's link", { name: 'cali1234', net: '10.42.0' }, ADMIN_PORT, false],
  ])('from %s, %j, port %i is open: %s', async (...[, link, port, isOpen]) =>
    expect(await passes(link, port)).toBe(isOpen),
  )

  it("the kernel's listing has the ruleset's digests, also for the rules of an older Drover agent", () => {
    expect(readBack()?.digests).toEqual(rulesetDigests(RULES))
    load(OLDER, { isLegacy: true })
    expect(readBack()).toMatchObject({ digests: rulesetDigests(OLDER), isLegacy: true })
  })
})
