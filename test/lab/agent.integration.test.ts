import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { DEFAULT_REPORTED_FACTS, type Inventory, type LogComponent, type LogLine } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { bundle } from '../../scripts/bundle/bundle.ts'
import { readRuntimeFiles } from './runtime.ts'
import { startWatchedCoordinator, type WatchedCoordinator } from './agent/watched-coordinator.ts'
import type { Host } from './host.ts'
import { openLab, type Lab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))

describe.skipIf(skipOrFail())('the Drover agent on a systemd host', () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-agent-'))
  let lab: Lab
  let host: Host
  let coordinator: WatchedCoordinator

  const waitForAgentState = (state: string): Promise<string> =>
    host.must(
      `for i in $(seq 300); do grep -q '"state":"${state}"' /run/drover/agent-state.json && break; sleep 0.1; done; cat /run/drover/agent-state.json`,
    )
  const pid = (): Promise<string> => host.must('systemctl show -p MainPID --value drover-agent')
  const sections = (message: { body: Readonly<Record<string, unknown>> }): Inventory =>
    message.body['sections'] as Inventory

  beforeAll(async () => {
    lab = await openLab({ name: `agent-${String(process.pid)}`, hosts: [{ name: 'one' }] })
    host = lab.host('one')
    const opened = await startWatchedCoordinator(lab, join(folder, 'coordinator.json'))
    coordinator = opened.coordinator
    for (const [name, content] of Object.entries(await readRuntimeFiles()))
      await host.writeFile(`/opt/drover/current/${name}`, content, 0o755)
    for (const program of ['agent', 'children'] as const) {
      const outFile = join(folder, `${program}.cjs`)
      await bundle({ program, outFile, version: '1.2.3' })
      await host.writeFile(`/opt/drover/current/${program}.cjs`, readFileSync(outFile))
    }
    await host.writeFile(
      '/etc/systemd/system/drover-agent.service',
      readFileSync(join(root, 'deploy/systemd/drover-agent.service')),
    )
    await host.writeFile('/etc/drover/agent.json', opened.agentJson)
    await host.writeFile('/var/lib/drover/join-token', `${opened.token}\n`, 0o600)
    await host.must('systemctl daemon-reload; systemctl start drover-agent')
  })

  afterAll(async () => {
    coordinator.stop()
    await lab.close()
    rmSync(folder, { recursive: true })
  })

  test('the Drover agent enrols, stores its keys with private permissions and deletes the join token', async () => {
    const open = await coordinator.waitForMessage((message) => message.t === 'open')
    expect(open.body).toMatchObject({
      agentVersion: '1.2.3',
      bootCount: 1,
      hostname: 'one',
      journalHead: { count: 0 },
    })
    expect(open.body['machine']).toMatchObject({
      machineId: expect.stringMatching(/^[0-9a-f]{64}$/) as string,
      macs: expect.stringMatching(/^[0-9a-f]{64}$/) as string,
    })
    expect(JSON.parse(await waitForAgentState('enrolled'))).toMatchObject({
      state: 'enrolled',
      name: 'one',
      hostKey: expect.stringMatching(/^(?:[0-9a-f]{4}-){3}[0-9a-f]{4}$/) as string,
    })
    expect(
      await host.must('cd /var/lib/drover; stat -c "%a %n" keys keys/* enrolment.json; ls'),
    ).not.toContain('join-token')
    expect(await host.must('cd /var/lib/drover; stat -c "%a %n" keys keys/* enrolment.json')).toBe(
      '700 keys\n600 keys/node.json\n600 keys/seal.json\n600 enrolment.json\n',
    )
  })

  test("the Drover agent reports a fresh host's hardware, network, used ports and data disk", async () => {
    const inventory = sections(await coordinator.waitForMessage((message) => message.t === 'inventory'))
    expect(inventory.hardware).toMatchObject({ os: { distro: 'Debian GNU/Linux', hostname: 'one' } })
    expect(inventory.network?.defaultRoute).toMatchObject({
      via: lab.gateway,
      source: host.address,
      evidence: expect.stringContaining('default via') as string,
    })
    expect(inventory.network?.nics.flatMap((nic) => nic.addresses.map((address) => address.ip))).toContain(
      host.address,
    )
    expect(inventory.state).toMatchObject({
      usedPorts: [],
      foreignK3s: [],
      data: { path: '/var/lib/rancher/k3s', fsyncP99Us: expect.any(Number) as number },
    })
    const facts = await coordinator.waitForMessage((message) => message.t === 'facts')
    expect(facts.body['facts']).toEqual({
      ...DEFAULT_REPORTED_FACTS,
      relabels: true,
      installable: ['longhorn'],
      firewall: { ...DEFAULT_REPORTED_FACTS.firewall, outside: true },
      vip: { text: null, holds: false, lacks: 'keepalived' },
      sysctls: expect.objectContaining({ kept: {}, before: {} }) as unknown,
    })
  })

  test("the Drover agent reports a new IP address, a port in use and a k3s that it didn't install", async () => {
    const from = coordinator.received.length
    coordinator.send('observe', { everyMs: 500, forMs: 20_000 })
    await host.must(
      'ip addr add 10.0.0.99/24 dev "$(ip -o route show default | sed "s/.* dev \\([^ ]*\\).*/\\1/")"',
    )
    const moved = await coordinator.waitForMessage(
      (message) => message.t === 'inventory' && JSON.stringify(message.body).includes('10.0.0.99'),
      from,
    )
    expect(sections(moved)).not.toHaveProperty('hardware')
    await host.must('printf "#!/bin/sh\\n" >/usr/local/bin/k3s; chmod 755 /usr/local/bin/k3s')
    await host.must(
      'systemd-run -q --unit=holder /opt/drover/current/node -e "require(\'node:net\').createServer().listen(6443)"',
    )
    await host.must('for i in $(seq 100); do ss -Hltn sport = :6443 | grep -q . && break; sleep 0.1; done')
    coordinator.send('inventory.refresh', {})
    const seen = await coordinator.waitForMessage(
      (message) => message.t === 'inventory' && JSON.stringify(message.body).includes('tcp/6443'),
      from,
    )
    expect(sections(seen).state).toMatchObject({
      usedPorts: ['tcp/6443 (node)'],
      foreignK3s: ['/usr/local/bin/k3s'],
    })
    await host.must('systemctl stop holder; rm /usr/local/bin/k3s')
  })

  test("the Drover agent returns a systemd unit's log lines on request", async () => {
    coordinator.send('logs.read', { id: 'q1', unit: 'drover-agent', lines: 50 })
    const chunk = await coordinator.waitForMessage((message) => message.t === 'logs.chunk')
    expect(chunk.body).toMatchObject({ re: 'q1', end: true })
    expect(JSON.stringify(chunk.body)).toContain('enrolled: h-')
  })

  test('the Drover agent splits the k3s journal by component and marks where journald dropped lines', async () => {
    const lines = [
      '{"level":"info","caller":"embed/etcd.go:133","msg":"configuring socket options"}',
      'I1121 09:38:29.528093     104 kubelet_node_status.go:396] "Error getting the current node"',
      ...Array.from(
        { length: 2000 },
        (_, at) => `time="2026-11-21T09:38:21Z" level=info msg="line ${String(at)}"`,
      ),
    ]
    await host.writeFile('/root/lines', `${lines.join('\n')}\n`)
    // Keep logging until journald reports dropped lines, which it does only before the first line after the
    // rate-limit interval. The input must be long, because on a large disk journald allows six times the
    // configured burst.
    const message = 'journalctl -q -t systemd-journald | grep -q "from k3s.service"'
    const limit = '-p LogRateLimitIntervalSec=1s -p LogRateLimitBurst=50 -p SyslogIdentifier=k3s'
    await host.must(
      `systemd-run -q --wait --unit=k3s ${limit} sh -c 'cat /root/lines; until ${message}; do sleep 0.3; echo more; done; echo panic: end'`,
    )
    const containerd = 'time="2026-11-21T09:38:21.5Z" level=info msg="starting containerd"'
    await host.writeFile('/var/lib/rancher/k3s/agent/containerd/containerd.log', `${containerd}\n`)
    const search = async (component: LogComponent): Promise<readonly LogLine[]> => {
      coordinator.send('logs.search', { id: component, component, sinceS: null, lines: 100, bytes: 100_000 })
      const found = await coordinator.waitForMessage(
        ({ t, body }) => t === 'logs.found' && body['re'] === component && body['end'] !== null,
      )
      return found.body['lines'] as readonly LogLine[]
    }
    const dropped = { kind: 'gap', text: expect.stringMatching(/^Suppressed \d+ messages/) as string }
    expect(await search('etcd')).toMatchObject([{ kind: 'sure', text: lines[0] }, dropped])
    expect(await search('kubelet')).toMatchObject([{ kind: 'sure', text: lines[1] }, dropped])
    const ofK3s = await search('k3s')
    const gap = ofK3s.findIndex(({ kind }) => kind === 'gap')
    expect(ofK3s[gap]).toMatchObject(dropped)
    expect(ofK3s[gap + 1]?.text).toMatch(/^(?:more|panic: end)$/)
    expect(await search('containerd')).toMatchObject([{ at: 1_795_253_901_500, text: containerd }])
  })

  test('the Drover agent reconnects with the same identity after SIGKILL and after a power cut', async () => {
    const first = await coordinator.waitForMessage((message) => message.t === 'open')
    for (const [cut, boots] of [
      [() => host.must('systemctl kill -s KILL drover-agent'), 1],
      [
        async () => {
          await host.must('systemctl enable -q drover-agent; sync')
          await host.powerCut()
          await host.boot()
        },
        2,
      ],
    ] as const) {
      const from = coordinator.received.length
      await cut()
      const again = await coordinator.waitForMessage((message) => message.t === 'open', from)
      expect(again.nodeId).toBe(first.nodeId)
      expect(again.body).toMatchObject({ bootCount: boots })
    }
  })

  test('the Drover agent keeps running while the coordinator is down and reconnects when it returns', async () => {
    const before = await pid()
    coordinator.stop()
    await waitForAgentState('connecting')
    coordinator = (await startWatchedCoordinator(lab, join(folder, 'coordinator.json'))).coordinator
    await coordinator.waitForMessage((message) => message.t === 'open')
    await coordinator.waitForMessage((message) => message.t === 'inventory')
    expect(await pid()).toBe(before)
  })

  test('the Drover agent exits cleanly when systemd stops it', async () => {
    await host.must('systemctl stop drover-agent')
    expect(await host.must('systemctl show -p Result --value drover-agent')).toBe('success\n')
  })
})
