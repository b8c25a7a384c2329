import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { K3S_LAYOUT } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { installUpstreamK3s, unitInvocationOf } from './drover/upstream-install.ts'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const DISABLE_FLAGS = ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik'].flatMap(
  (name) => ['--disable', name],
)

describe.skipIf(skipOrFail())('adopting a cluster installed by the upstream k3s installer', () => {
  let site: Site
  beforeAll(async () => {
    site = await openSite({ name: 'adopted', hosts: { one: null, two: null, three: null } })
  })
  afterAll(() => site.close())

  const kubectl = async (...args: readonly string[]): Promise<string> => {
    const file = join(site.adminDir, 'mine.yaml')
    if (!existsSync(file)) writeFileSync(file, await site.must(['kubeconfig', 'mine']), { mode: 0o600 })
    return site.kubectl(file, ...args)
  }
  /** Restarts k3s on both hosts and waits until both Nodes are Ready. */
  const restart = async (): Promise<void> => {
    await site.lab.host('one').must('systemctl restart k3s', { timeoutMs: 300_000 })
    await site.lab.host('two').must('systemctl restart k3s-agent', { timeoutMs: 300_000 })
    await until('both to be Ready', async () => {
      const nodes = await kubectl('get', 'nodes').catch(() => '')
      return /^one +Ready/m.test(nodes) && /^two +Ready/m.test(nodes) ? true : null
    })
  }
  const argsOf = (node: string): Promise<string> =>
    kubectl('get', 'node', node, '-o', 'jsonpath={.metadata.annotations.k3s\\.io/node-args}')

  /**
   * Checks that a node was started with the kubelet's `max-pods` argument. The Node's pod capacity is checked
   * only with real k3s, because the fake k3s has no kubelet.
   */
  const expectMaxPods = async (node: string, pods: string): Promise<void> => {
    expect(await argsOf(node)).toContain(`"--kubelet-arg","max-pods=${pods}"`)
    if (site.k3s.isReal)
      expect(await kubectl('get', 'node', node, '-o', 'jsonpath={.status.capacity.pods}')).toBe(pods)
  }
  /**
   * Gives the server the broken config that Drover 0.1.0 wrote, restarts k3s with it, and checks that
   * applying the spec repairs it.
   */
  const damageAndRepair = async (spec: string): Promise<void> => {
    const one = site.lab.host('one')
    await one.writeFile(
      K3S_LAYOUT.adopted,
      'kubelet-arg: "true"\nmax-pods: "77"\nwrite-kubeconfig-mode: "644"\n',
      0o600,
    )
    await one.must('systemctl restart --no-block k3s')
    if (site.k3s.isReal)
      await until(
        'k3s to exit',
        async () =>
          (await one.sh('journalctl -u k3s | grep "unknown flag: --true"')).code === 0 ? true : null,
        { limitMs: 300_000, everyMs: 1000 },
      )
    await until('status to name the damage', async () =>
      (await site.drover(['status', 'mine'])).stdout.includes('wrong values for kubelet-arg, max-pods')
        ? true
        : null,
    )
    const output = await site.must(['apply', '-f', spec, '--yes', '--wait'], { timeoutMs: 300_000 })
    expect(output).toContain('repair kubelet-arg, max-pods in 60-adopted.yaml')
    // Restart the fake k3s so that it reads the repaired config: it ignored the bad argument and kept
    // running. Real k3s exited, and recovers automatically.
    if (!site.k3s.isReal) await restart()
    await until(
      'k3s to run with the repaired settings',
      async () =>
        (await argsOf('one').catch(() => '')).includes('max-pods=77') &&
        (await one.sh('systemctl is-active k3s')).code === 0
          ? true
          : null,
      { limitMs: 300_000, everyMs: 1000 },
    )
    await expectMaxPods('one', '77')
    expect((await site.drover(['status', 'mine'])).stdout).not.toContain('wrong values')
  }

  test('Drover adopts a cluster without a restart, then snapshots, repairs, grows and releases it', async () => {
    const { lab, k3s } = site
    const one = lab.host('one')
    const two = lab.host('two')
    const three = lab.host('three')
    await installUpstreamK3s(one, k3s, {
      role: 'server',
      flags: [...DISABLE_FLAGS, '--write-kubeconfig-mode', '644', '--kubelet-arg=--max-pods=77'],
    })
    const token = (await one.readFile('/var/lib/rancher/k3s/server/node-token')).trim()
    await installUpstreamK3s(two, k3s, {
      role: 'agent',
      flags: ['--node-label', 'tier=web', '--kubelet-arg', '--max-pods=66'],
      env: { K3S_URL: `https://${one.address}:6443`, K3S_TOKEN: token },
    })
    await until('an object from before', async () =>
      (await one.sh('k3s kubectl create configmap before -n default')).code === 0 ? true : null,
    )
    await Promise.all([one, two, three].map((host) => site.join(host)))
    await Promise.all(['one', 'two', 'three'].map((name) => site.inventory(name)))
    const before = [await unitInvocationOf(one, 'k3s'), await unitInvocationOf(two, 'k3s-agent')]

    const file = join(site.adminDir, 'mine-spec.yaml')
    const forgotten = await site.drover(['adopt', 'mine', '--from', 'one', '-f', `${file}.half`, '--yes'])
    expect(forgotten.stdout + forgotten.stderr).toContain("aren't in the spec: two")

    const adoptOutput = await site.must(
      ['adopt', 'mine', '--from', 'one,two', '-f', file, '--yes', '--wait'],
      {
        timeoutMs: 300_000,
      },
    )
    expect(adoptOutput).not.toMatch(/restart k3s|restart the k3s/)
    for (const host of [one, two]) expect((await host.sh(`test -e ${K3S_LAYOUT.adopted}`)).code).toBe(1)
    expect([await unitInvocationOf(one, 'k3s'), await unitInvocationOf(two, 'k3s-agent')]).toEqual(before)
    expect((await site.drover(['apply', '-f', file])).stdout).toContain('Nothing to do')
    expect(await kubectl('get', 'configmap', 'before', '-n', 'default', '-o', 'name')).toContain('before')
    expect(await site.must(['snapshot', 'create', 'mine'], { timeoutMs: 120_000 })).toContain('mine')

    // Restart k3s to check that Drover's config files reproduce the settings that it ran with before
    // adoption.
    const ran = await argsOf('one')
    await restart()
    const runs = [await argsOf('one'), await argsOf('two')]
    expect(ran).toContain('traefik')
    for (const word of ['traefik', 'servicelb', '"--write-kubeconfig-mode","0644"'])
      expect(runs[0]).toContain(word)
    expect(runs[1]).toContain('tier=web')
    expect((await one.must('stat -c %a /etc/rancher/k3s/k3s.yaml')).trim()).toBe('644')

    await expectMaxPods('one', '77')
    await expectMaxPods('two', '66')

    await damageAndRepair(file)

    const spec = readFileSync(file, 'utf8')
    const grown = site.spec('grown', spec.replace('names: [two]', 'names: [two, three]'))
    await site.must(['apply', '-f', grown, '--yes', '--wait'], { timeoutMs: 600_000 })
    expect(await kubectl('get', 'nodes')).toMatch(/^three +Ready/m)

    const startsBeforeRelease = await Promise.all([
      unitInvocationOf(one, 'k3s'),
      unitInvocationOf(two, 'k3s-agent'),
    ])
    await site.must(['release', 'cluster', 'mine', '--yes', '--wait'], { timeoutMs: 300_000 })
    expect(await Promise.all([unitInvocationOf(one, 'k3s'), unitInvocationOf(two, 'k3s-agent')])).toEqual(
      startsBeforeRelease,
    )
    expect(await one.readFile('/etc/systemd/system/k3s.service')).not.toContain('Drover')
    await restart()
    expect(await argsOf('one')).toContain('traefik')
  })
})
