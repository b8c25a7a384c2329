import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import {
  ClusterResponseSchema,
  PlanSchema,
  type PlanResponse,
  type Inventory,
  RunResponseSchema,
} from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { countFakeK3sEvents } from './drover/ledger.ts'
import { readSystemInfo } from './drover/system-info.ts'
import {
  diffFingerprints,
  leftoversOfK3s,
  type HostFingerprint,
  captureHostFingerprint,
} from './drover/host-fingerprint.ts'
import { listResources, openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const example = fileURLToPath(new URL('../../deploy/examples/small.yaml', import.meta.url))
const USER_CONFIG = '/etc/rancher/k3s/config.yaml'

const isIpv4 = ({ ip }: { readonly ip: string }): boolean => !ip.includes(':') && ip !== '127.0.0.1'
const addressesOf = ({ network }: Inventory): readonly string[] =>
  (network?.nics ?? []).flatMap(({ name, mac, addresses }) =>
    addresses.filter(isIpv4).map(({ ip, prefix }) => `${name} ${mac} ${ip}/${String(prefix)}`),
  )

/**
 * A host's captured state before the installer ran (`bare`), and after enrolment but before it joined a
 * cluster (`enrolled`).
 */
type HostBaselines = { readonly bare: HostFingerprint; readonly enrolled: HostFingerprint }

describe.skipIf(skipOrFail())('cluster lifecycle on two fresh hosts, from enrolment to uninstall', () => {
  let site: Site
  let one: Host
  let two: Host
  let planned: PlanResponse
  let joinOutputs: readonly string[] = []
  const baselines = new Map<Host, HostBaselines>()
  const text = readFileSync(example, 'utf8').replace('v1.36.2+k3s1', 'VERSION')

  /**
   * Returns how often k3s was initialised and started on each host. The fake k3s records these events in a
   * file. For real k3s, starts are counted from its log.
   */
  const startCounts = async (): Promise<number[][]> =>
    Promise.all(
      [one, two].map(async (host) => {
        const { initialised, start } = countFakeK3sEvents(host)
        if (!site.k3s.isReal) return [initialised, start]
        const starts =
          (await host.journal(host === one ? 'k3s' : 'k3s-agent')).match(/Starting k3s (?:agent )?v/g)
            ?.length ?? 0
        return [host === one ? 1 : 0, starts]
      }),
    )

  const captureState = (host: Host): Promise<HostFingerprint> =>
    captureHostFingerprint(host, { without: ['/var/lib/drover'] })

  beforeAll(async () => {
    site = await openSite({ name: 'bring-up', hosts: { one: null, two: null } })
    one = site.lab.host('one')
    two = site.lab.host('two')
    await one.writeFile(USER_CONFIG, '# mine\ndebug: false\n', 0o600)
    const bare = await Promise.all([captureHostFingerprint(one), captureHostFingerprint(two)])
    const output = await Promise.all([
      site.join(one, '--label', 'role=server'),
      site.join(two, '--label', 'role=worker'),
    ])
    joinOutputs = output.map(({ stdout }) => stdout)
    await Promise.all([site.inventory('one'), site.inventory('two')])
    const enrolled = await Promise.all([captureState(one), captureState(two)])
    for (const [index, host] of [one, two].entries())
      baselines.set(host, { bare: bare[index] ?? [], enrolled: enrolled[index] ?? [] })
  })
  afterAll(() => site.close())

  test('the join command prints what it installs and both key fingerprints', () => {
    for (const output of joinOutputs)
      expect(output).toMatch(
        /service +drover-agent.service[^]*this host's key +[0-9a-f-]{19}\n +coordinator's key +[0-9a-f-]{19}\nThis host is enrolled/,
      )
    expect(joinOutputs).toHaveLength(2)
  })

  test("each host's inventory matches the hardware and network seen on the host", async () => {
    for (const host of [one, two]) {
      const { inventory, labels, state, online } = await site.inventory(host.name)
      expect({ labels, state, online }).toEqual({
        labels: { role: host === one ? 'server' : 'worker' },
        state: 'active',
        online: true,
      })
      const own = await readSystemInfo(host)
      expect(inventory.hardware).toMatchObject({
        cpu: { cores: own.cores },
        memoryMb: own.memoryMb,
        os: { distro: 'Debian GNU/Linux', hostname: host.name },
      })
      expect(addressesOf(inventory)).toEqual(own.addresses)
      const { gateway, dev } = own.route
      expect(inventory.network?.defaultRoute).toMatchObject({
        via: gateway,
        iface: dev,
        source: host.address,
        evidence: expect.stringContaining(`default via ${gateway}`) as string,
      })
    }
    const wide = await site.must(['get', 'hosts', '-o', 'wide'])
    for (const host of [one, two])
      expect(wide).toMatch(
        new RegExp(`^${host.name} +active +connected.*${host.address}.*${site.lab.gateway} on eth0`, 'm'),
      )
  })

  test('plan changes nothing, and a non-interactive apply without --yes waits for approval', async () => {
    const file = site.spec('small', text)
    planned = PlanSchema.parse(JSON.parse(await site.must(['plan', '-f', file, '-o', 'json'])))
    const unapproved = await site.drover(['apply', '-f', file])
    expect(unapproved.code).toBe(3)
    expect(unapproved.stdout).toMatch(/^server +one +\S+ on eth0 +role=server$/m)
    const [, id = ''] =
      /plan (fc-[a-z2-7]{16}) is waiting for approval\nApprove it with: drover approve \1/.exec(
        unapproved.stderr,
      ) ?? []
    for (const host of [one, two])
      expect(diffFingerprints(baselines.get(host)?.enrolled ?? [], await captureState(host))).toEqual([])
    const approved = await site.must(['approve', id, '--wait', '--verbose'], { timeoutMs: 280_000 })
    expect(approved).toMatch(/WAIT one.*: .*; ends when .*; needs attention after \d+ min/)
    expect(approved).toMatch(/run (run-[a-z2-7]{16}) done\nDone: \d+ steps? in .*\nNext: drover .*\n$/)
  })

  test('applying a plan creates every file and unit that it lists, and nothing else in /etc or /usr/local', async () => {
    const lines = planned.phases.flatMap((phase) => phase.lines)
    expect(lines.map((line) => `${line.kind} ${line.host}`).toSorted()).toEqual([
      'binary.install one',
      'binary.install two',
      'k3s.config one',
      'k3s.config two',
      'k3s.start one',
      'k3s.start two',
      'manifests.set one',
      'schedule.set one',
    ])
    for (const host of [one, two]) {
      const touched = lines.filter((line) => line.host === host.name).flatMap((line) => line.touches)
      for (const { what, name } of touched) {
        const unit = what === 'unit' && !name.startsWith('/')
        expect(
          await host.sh(
            unit
              ? `systemctl is-active ${name} | grep -qE '^(active|activating)$' && systemctl is-enabled ${name}`
              : `ls -d ${name}`,
          ),
        ).toMatchObject({ code: 0, stderr: '' })
      }
      const named = new Set(touched.map(({ name }) => name))
      const made = diffFingerprints(baselines.get(host)?.enrolled ?? [], await captureState(host)).flatMap(
        (line) => /^\+ file (\/(?:etc|usr\/local)\/\S+) [fl] /.exec(line)?.[1] ?? [],
      )
      const byK3s = [
        '/etc/rancher/k3s/k3s.yaml',
        '/etc/rancher/node/password',
        '/etc/systemd/system/multi-user.target.wants/k3s.service',
        '/etc/systemd/system/multi-user.target.wants/k3s-agent.service',
      ]
      const byCni = /^\/etc\/cni\//
      expect(made.filter((path) => !named.has(path) && !byK3s.includes(path) && !byCni.test(path))).toEqual(
        [],
      )
    }
  })

  test('after the cluster is created, `drover status` shows both nodes ready and the kubeconfig works', async () => {
    const status = await site.must(['status', 'home'])
    expect(status).toContain('API up')
    for (const host of [one, two])
      expect(status).toMatch(
        new RegExp(`^${host.name} .*${host.address.replaceAll('.', '\\.')} +connected +active +ready`, 'm'),
      )
    const kubeconfig = join(site.adminDir, 'home.yaml')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'home']), { mode: 0o600 })
    const nodes = await site.kubectl(kubeconfig, 'get', 'nodes')
    for (const host of [one, two])
      expect(nodes).toMatch(
        new RegExp(`^${host.name} +Ready .*${site.k3s.version.replaceAll('+', '\\+')}`, 'm'),
      )
    expect(readFileSync(join(site.adminDir, 'coordinator.log'), 'utf8')).not.toContain('client-key-data')
  })

  test('`drover audit verify` shows that both hosts stored a checkpoint of the audit log', async () => {
    const verified = (): Promise<string> => site.must(['audit', 'verify'])
    await expect
      .poll(verified, { timeout: 60_000, interval: 2_000 })
      .toMatch(/recorded by (?:one, two|two, one)\./)
  })

  test("reapplying the same spec does nothing and doesn't restart or reinitialise k3s", async () => {
    const again = await site.drover(['apply', '-f', join(site.adminDir, 'small.yaml')])
    expect(again.code).toBe(0)
    expect(again.stdout).toContain('Nothing to do')
    expect(await startCounts()).toEqual([
      [1, 1],
      [0, 1],
    ])
  })

  test('applying a new node label and a new k3s option restarts k3s only for the option', async () => {
    const changed = text
      .replace(
        'agents:\n  select: { role: worker }',
        'agents:\n  select: { role: worker }\n  labels: { tier: back }',
      )
      .replace('options:\n  disable: [traefik]', 'options:\n  disable: [traefik, servicelb]')
    const file = site.spec('changed', changed)
    const planned = PlanSchema.parse(JSON.parse(await site.must(['plan', '-f', file, '-o', 'json'])))
    const kinds = planned.phases.flatMap((phase) => phase.lines.map((line) => `${line.kind} ${line.host}`))
    expect(kinds.toSorted()).toEqual(['k3s.config one', 'k3s.config two', 'k3s.start one', 'node.label one'])
    await site.must(['apply', '-f', file, '--yes', '--wait'], { timeoutMs: 280_000 })
    expect(await one.readFile('/etc/rancher/k3s/config.yaml.d/50-drover.yaml')).toContain('servicelb')
    const labelled = await until('the label on the Node', async () => {
      const output = await site.kubectl(
        join(site.adminDir, 'home.yaml'),
        'get',
        'nodes',
        '-l',
        'tier=back',
        '-o',
        'name',
      )
      return output === '' ? null : output
    })
    expect(labelled).toBe('node/two\n')
    expect((await site.drover(['apply', '-f', file])).stdout).toContain('Nothing to do')
    expect(await startCounts()).toEqual([
      [1, 2],
      [0, 1],
    ])
  })

  test("the only server can't be removed, a member can't be uninstalled, and deleting a cluster needs --confirm", async () => {
    const removed = await site.drover(['remove', 'host', 'one', '--confirm', 'one'])
    expect(removed).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('one is the only server of home') as string,
    })
    expect(await site.drover(['delete', 'cluster', 'home'])).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('--confirm home') as string,
    })
    expect(await site.drover(['delete', 'cluster', 'home', '--confirm', 'hom'])).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('nothing was changed') as string,
    })
    expect(await uninstall(two)).toMatchObject({ code: 3, stderr: expect.stringContaining('k3s') as string })
    expect(await site.must(['status', 'home'])).toContain('API up')
  })

  test("deleting the cluster restores the hosts' previous state and keeps the user's own files", async () => {
    await site.must(['delete', 'cluster', 'home', '--confirm', 'home', '--wait'], { timeoutMs: 280_000 })
    expect(await listResources(site, 'clusters', ClusterResponseSchema)).toEqual([])
    const [last] = await listResources(site, 'runs', RunResponseSchema)
    expect(last?.state).toBe('done')
    for (const host of [one, two]) {
      const left = leftoversOfK3s(baselines.get(host)?.enrolled ?? [], await captureState(host))
      expect(left).toEqual([])
      expect(await host.must('ls /var/lib/drover')).not.toMatch(/claim|k3s|previous/)
    }
    expect(await one.readFile(USER_CONFIG)).toBe('# mine\ndebug: false\n')
  })

  test('the coordinator refuses connections from a removed host', async () => {
    await site.must(['remove', 'host', 'one', '--confirm', 'one'])
    const state = await until('the refusal', async () => {
      const output = await one.must('cat /run/drover/agent-state.json')
      return output.includes('"refused"') ? output : null
    })
    expect(state).toContain('this host has been removed: install again with a new join command')
    expect(await site.must(['get', 'hosts', '-o', 'name'])).toBe('two\n')
  })

  test('uninstalling the Drover agent leaves nothing behind', async () => {
    for (const host of [one, two]) {
      expect(await uninstall(host)).toMatchObject({ code: 0, stderr: '' })
      const left = leftoversOfK3s(baselines.get(host)?.bare ?? [], await captureHostFingerprint(host))
      expect(left).toEqual([])
    }
  })

  const uninstall = (host: Host) =>
    host.sh(`curl -fsSk ${site.url}/install.sh -o /tmp/i.sh; sh /tmp/i.sh --uninstall; rm /tmp/i.sh`)
})
