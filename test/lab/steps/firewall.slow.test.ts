import { rulesetDigests, toMemberListDigest, rulesDigest } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Lab, openLab } from '../lab.ts'
import { skipOrFail } from '../skip-or-fail.ts'
import { until } from '../until.ts'
import { dialTcpOnce } from '../drover/port-probes.ts'
import {
  stageAndCommitRules,
  NODE_PORT,
  prepareFirewallHost,
  startPodAndListeners,
  runStep,
  POD_IP,
  testRulesetFor,
  stageRules,
} from './firewall-fixture.ts'
import type { StepTestHost } from './order-host.ts'

describe.skipIf(skipOrFail())('firewall steps on a systemd host', () => {
  let lab: Lab
  let on: StepTestHost
  let before = ''

  const ip = (): string => on.host.address
  const ruleset = (): Promise<string> => on.host.must('nft list ruleset')
  const isOpen = (port: number, at = ip()): Promise<boolean> =>
    dialTcpOnce(lab.stranger, at, port).then((answer) => answer === 'open')
  const waitForApiPort = (): Promise<number | null> =>
    until(
      'the stranger to reach the API again',
      async () => ((await isOpen(6443)) ? performance.now() : null),
      { limitMs: 20_000, everyMs: 50 },
    )

  beforeAll(async () => {
    lab = await openLab({
      name: `firewall-${String(process.pid)}`,
      hosts: [
        { name: 'one', node: true },
        { name: 'two', node: true },
      ],
    })
    on = await prepareFirewallHost(lab)
    before = await ruleset()
  })
  afterAll(() => lab.close())

  it('without a firewall, an outside machine reaches host ports, the NodePort and the pod', async () => {
    expect(await Promise.all([isOpen(22), isOpen(6443), isOpen(NODE_PORT), isOpen(8080, POD_IP)])).toEqual([
      true,
      true,
      true,
      true,
    ])
  })

  it('staged firewall rules admit only the listed sources to host ports, NodePorts and pods', async () => {
    const rules = testRulesetFor(lab)
    const staged = await stageRules(on, rules)
    expect(staged).toMatchObject({ type: 'DONE', result: rulesetDigests(rules) })
    const two = lab.host('two')
    const seen = await Promise.all([
      ...[22, 6443, 10_250, 8080, NODE_PORT].map((port) => dialTcpOnce(lab.stranger, ip(), port)),
      dialTcpOnce(lab.stranger, POD_IP, 8080),
      ...[22, 6443, 10_250].map((port) => dialTcpOnce(lab.admin, ip(), port)),
      ...[22, 6443, 10_250, 8080, 11_111].map((port) => dialTcpOnce(two, ip(), port)),
    ])
    expect(seen.join(' ')).toBe(
      [
        'filtered filtered filtered filtered filtered',
        'filtered',
        'open open filtered',
        'filtered open open filtered filtered',
      ].join(' '),
    )
    expect(await dialTcpOnce(on.host, two.address, 22)).toBe('open')
  })

  it('committed rules survive a power cut and load before the network and k3s', async () => {
    const rules = testRulesetFor(lab)
    expect(await runStep(on, 'firewall.commit', { rules: rulesDigest(rules) })).toMatchObject({
      type: 'DONE',
      result: rulesetDigests(rules),
    })
    await on.host.powerCut()
    await on.host.boot()
    expect(await isOpen(22)).toBe(false)
    expect(await dialTcpOnce(lab.admin, ip(), 22)).toBe('open')
    const order_ = await on.host.must('systemctl show -p Before --value drover-firewall')
    expect(order_.split(/\s+/)).toEqual(
      expect.arrayContaining(['network-pre.target', 'k3s.service', 'k3s-agent.service']),
    )
    const times = await on.host.must(
      'systemctl show -p ActiveEnterTimestampMonotonic --value drover-firewall systemd-networkd',
    )
    const [firewall = 0, network = 0] = times.split('\n').filter(Boolean).map(Number)
    expect(firewall).toBeGreaterThan(0)
    expect(firewall).toBeLessThan(network)
    await startPodAndListeners(lab, on)
  })

  it("Drover's firewall rules are restored after nftables.service flushes the ruleset", async () => {
    await on.host.must('systemctl restart nftables')
    await until('the rules', async () => ((await isOpen(22)) ? null : true))
    expect(await dialTcpOnce(lab.admin, ip(), 22)).toBe('open')
    await on.host.must('systemctl stop nftables').catch(() => undefined)
    await on.host.must('systemctl restart drover-firewall')
    await on.host.must(
      `nft 'table ip test-nat { chain pre { type nat hook prerouting priority dstnat; tcp dport ${String(NODE_PORT)} dnat to ${POD_IP}:8080; }; }'`,
    )
  })

  it("opening a NodePort doesn't open the pod's target port", async () => {
    const rules = testRulesetFor(lab)
    await stageAndCommitRules(on, {
      ...rules,
      admit: [...rules.admit, { from: 'anyone', proto: 'tcp', ports: ['30000-30100'] }],
    })
    expect(await Promise.all([isOpen(NODE_PORT), isOpen(8080), isOpen(8080, POD_IP)])).toEqual([
      true,
      false,
      false,
    ])
    await stageAndCommitRules(on, rules)
    expect(await isOpen(NODE_PORT)).toBe(false)
  })

  it("firewall.members adds and removes node addresses in place, and cuts removed nodes' connections", async () => {
    const rules = testRulesetFor(lab)
    const two = lab.host('two')
    const script = `const s = require('node:net').connect(6443, '${ip()}'); s.on('data', () => console.log('data')); s.on('close', () => process.exit()); s.on('error', () => process.exit()); setInterval(() => s.write('x'), 100)`
    const connection = two.spawn(['/usr/lib/drover-lab/node', '-e', script], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    await new Promise((resolve) => connection.stdout?.once('data', resolve))
    const left = { nodes: [ip()], servers: [ip()] }
    const change = (list = left, digest = rulesDigest(rules)) =>
      runStep(on, 'firewall.members', { rules: digest, members: toMemberListDigest(list), list })
    expect(await change()).toMatchObject({ type: 'DONE', result: rulesetDigests({ ...rules, ...left }) })
    expect(await dialTcpOnce(two, ip(), 6443)).toBe('filtered')
    expect(
      await on.host.must(
        `conntrack -L -s ${two.address} -p tcp --dport 6443 --state ESTABLISHED 2>/dev/null | grep -c ASSURED || true`,
      ),
    ).toBe('0\n')
    connection.kill('SIGKILL')
    expect(await change({ ...left, nodes: rules.nodes })).toMatchObject({ type: 'DONE' })
    expect(await dialTcpOnce(two, ip(), 6443)).toBe('open')
    expect(await change(left, 'b'.repeat(64))).toMatchObject({ type: 'FAILED', code: 'firewall.other-rules' })
    expect(
      await runStep(on, 'firewall.members', {
        rules: rulesDigest(rules),
        members: toMemberListDigest(rules),
        list: left,
      }),
    ).toMatchObject({ type: 'FAILED', code: 'firewall.other-members' })
  })

  it('the firewall filters IPv6 the same way as IPv4', async () => {
    const rules = testRulesetFor(lab)
    const two = lab.host('two')
    const one6 = 'fd00:1::11'
    const two6 = 'fd00:1::12'
    const admin6 = 'fd00:1::2'
    const other6 = 'fd00:1::1'
    const add = (ip6: string, dev: string): string[] => [
      'ip',
      '-6',
      'addr',
      'add',
      `${ip6}/64`,
      'dev',
      dev,
      'nodad',
    ]
    const places = [
      [on.host, one6, 'eth0'],
      [two, two6, 'eth0'],
      [lab.admin, admin6, 'eth0'],
      [lab.router, other6, 'br0'],
    ] as const
    for (const [place, ip6, dev] of places) expect(await place.exec(add(ip6, dev))).toMatchObject({ code: 0 })
    const seen = (): Promise<readonly string[]> =>
      Promise.all(
        [22, 6443, 10_250].flatMap((port) => [
          dialTcpOnce(lab.admin, one6, port),
          dialTcpOnce(two, one6, port),
          dialTcpOnce(lab.router, one6, port),
        ]),
      )
    await stageAndCommitRules(on, {
      ...rules,
      admit: [{ from: 'anyone', proto: 'tcp', ports: [22, 6443, 10_250] }],
    })
    expect(new Set(await seen())).toEqual(new Set(['open']))
    await stageAndCommitRules(on, {
      ...rules,
      nodes: [...rules.nodes, one6, two6],
      admins: [...rules.admins, `${admin6}/128`],
    })
    expect(await seen()).toEqual([
      'open',
      'filtered',
      'filtered',
      'open',
      'open',
      'filtered',
      'filtered',
      'open',
      'filtered',
    ])
    expect(await dialTcpOnce(on.host, two6, 22)).toBe('open')
    await stageAndCommitRules(on, rules)
  })

  it('firewall.remove leaves no rules, files or units behind', async () => {
    expect(await runStep(on, 'firewall.remove', {})).toMatchObject({ type: 'DONE' })
    expect(await ruleset()).toBe(before)
    const left = await on.host.sh(
      'ls /etc/drover/firewall /etc/systemd/system/drover-firewall.service; systemctl cat drover-firewall; find /etc/systemd -name "*drover-firewall*"; systemctl list-timers --all | grep drover',
    )
    expect(left.stdout).toBe('')
    expect(await isOpen(6443)).toBe(true)
  })

  it('either the systemd timer or the nftables timeout is enough to roll back uncommitted rules', async () => {
    const rules = testRulesetFor(lab)
    for (const lost of ['kernel', 'timer']) {
      expect(await stageRules(on, rules, 5_000)).toMatchObject({ type: 'DONE' })
      if (lost === 'kernel')
        await on.host.must(
          "nft 'flush set inet drover armed; add element inet drover armed { ipv4 timeout 1h, ipv6 timeout 1h }'",
        )
      else await on.host.must('systemctl stop drover-firewall-revert.timer')
      expect(await isOpen(6443)).toBe(false)
      await waitForApiPort()
      await on.host.must(
        'nft delete table inet drover 2>/dev/null || true; rm -f /etc/drover/firewall/revert.json',
      )
    }
    expect(await ruleset()).toBe(before)
    expect(await runStep(on, 'firewall.commit', { rules: rulesDigest(rules) })).toMatchObject({
      type: 'FAILED',
      code: 'firewall.not-staged',
    })
  })

  it('firewall.stage refuses rules that would cut off an open SSH session, and accepts safe ones', async () => {
    const session = lab.spawnAdmin(
      [
        process.execPath,
        '-e',
        `require('node:net').connect(22, '${ip()}').resume().on('connect', () => console.log('up')); setInterval(() => {}, 1000)`,
      ],
      { stdio: ['ignore', 'pipe', 'inherit'] },
    )
    await new Promise((resolve) => session.stdout?.once('data', resolve))
    const end = await stageRules(on, testRulesetFor(lab, { admins: ['203.0.113.0/24'] }))
    expect(end).toMatchObject({ type: 'FAILED', code: 'firewall.cuts-off', undone: 'nothing-to-undo' })
    expect(end?.type === 'FAILED' && end.message).toContain(lab.admin.address)
    expect(await stageRules(on, testRulesetFor(lab))).toMatchObject({ type: 'DONE' })
    session.kill('SIGKILL')
    expect(await runStep(on, 'firewall.remove', {})).toMatchObject({ type: 'DONE' })
  })

  it('firewall.stage fails while another firewall is active, and names that firewall', async () => {
    const others = [
      [
        "nft 'table inet mine { chain in { type filter hook input priority 0; policy drop; }; }'",
        'nft delete table inet mine',
        'inet mine',
      ],
      [
        "nft 'table ip mine { chain in { type filter hook input priority 0; tcp dport 22 accept; counter reject; }; }'",
        'nft delete table ip mine',
        'ip mine',
      ],
      ['iptables-legacy -A INPUT -j DROP', 'iptables-legacy -F INPUT', 'iptables-legacy-save'],
      [
        'iptables -A INPUT -j REJECT --reject-with icmp-host-prohibited',
        'iptables -F INPUT; nft delete table ip filter',
        'iptables-save',
      ],
    ] as const
    for (const [on_, off, word] of others) {
      await on.host.must(on_)
      const end = await stageRules(on, testRulesetFor(lab))
      await on.host.must(off)
      expect(end).toMatchObject({ type: 'FAILED', code: 'firewall.other-in-charge' })
      expect(end?.type === 'FAILED' && end.message).toContain(word)
    }
  })

  it("a host's first rules are rolled back completely when they lock the admin out of SSH", async () => {
    expect(await stageRules(on, testRulesetFor(lab, { admins: ['203.0.113.1/32'] }), 5_000)).toMatchObject({
      type: 'DONE',
    })
    expect(await dialTcpOnce(lab.admin, ip(), 22)).toBe('filtered')
    await until(
      'the admin to be back',
      async () => (await dialTcpOnce(lab.admin, ip(), 22)) === 'open' || null,
      { limitMs: 20_000 },
    )
    await until('the table to be gone', async () => ((await ruleset()) === before ? true : null))
  })
})
