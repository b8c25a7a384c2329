import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DROVER_LAYOUT } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { nextK3sBinary, type K3sBinary } from './drover/k3s-binary.ts'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const NAMES = ['one', 'two'] as const
const LONG_TIMEOUT = { timeoutMs: 900_000 }

const specOf = (version: string): string =>
  `cluster: upgraded
k3s: { version: ${version} }
servers: { names: [one] }
agents: { names: [two] }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
`

/** The versions of the API server and the kubelets at one point in time. */
type Versions = { readonly api: string; readonly kubelets: Readonly<Record<string, string>> }

const NodesSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string() }),
      status: z.object({ nodeInfo: z.object({ kubeletVersion: z.string() }) }),
    }),
  ),
})
const VersionSchema = z.object({ gitVersion: z.string() })

/**
 * Script that kills k3s and prints the version that the restarted process logs. It also checks that the new
 * binary is still waiting as `k3s-next`.
 */
const KILL_K3S_SCRIPT = `
  pid() { systemctl show --property=MainPID --value k3s-agent; }
  old=$(pid)
  kill -KILL "$old"
  until [ "$(pid)" != "$old" ] && systemctl -q is-active k3s-agent; do sleep 0.2; done
  until journalctl -o cat "_PID=$(pid)" | grep -m 1 -o 'Starting k3s agent [^ ]*'; do sleep 0.2; done
  test -e /usr/local/bin/k3s-next`

/** A pod on the server that exits, and keeps failing, while /srv/broken exists on the host. */
const FAILING_POD = `apiVersion: v1
kind: Pod
metadata: { name: frail }
spec:
  nodeName: one
  volumes: [{ name: host, hostPath: { path: /srv } }]
  containers:
    - name: frail
      image: docker.io/library/busybox:lab
      imagePullPolicy: Never
      command: [sh, -c, 'until test -e /srv/broken; do sleep 1; done; exit 1']
      readinessProbe: { exec: { command: [sh, -c, 'test ! -e /srv/broken'] }, periodSeconds: 1 }
      volumeMounts: [{ name: host, mountPath: /srv }]
`

describe.skipIf(skipOrFail())('upgrading k3s', () => {
  let site: Site
  let next: K3sBinary
  beforeAll(async () => {
    site = await openSite({ name: 'upgrade', hosts: { one: 'server', two: 'worker' } })
    next = await nextK3sBinary(join(site.adminDir, 'next'), site.k3s)
    await site.must(['artifacts', 'import', next.path, '--version', next.version])
  })
  afterAll(() => site.close())

  const kubectl = (...args: readonly string[]): Promise<string> =>
    site.kubectl(join(site.adminDir, 'upgraded.yaml'), ...args)

  /**
   * Reads the versions of the API server and the kubelets, or returns null while the API is down. The API
   * server's version is read last, so an upgrade between the two reads can't make a kubelet look newer than
   * it.
   */
  const readVersions = async (): Promise<Versions | null> => {
    try {
      const { items } = NodesSchema.parse(JSON.parse(await kubectl('get', 'nodes', '-o', 'json')))
      const { gitVersion } = VersionSchema.parse(JSON.parse(await kubectl('get', '--raw', '/version')))
      const kubelets = items.map(({ metadata, status }) => [metadata.name, status.nodeInfo.kubeletVersion])
      return { api: gitVersion, kubelets: Object.fromEntries(kubelets) as Versions['kubelets'] }
    } catch {
      return null
    }
  }

  const saveKubeconfig = async (): Promise<void> =>
    writeFileSync(join(site.adminDir, 'upgraded.yaml'), await site.must(['kubeconfig', 'upgraded']), {
      mode: 0o600,
    })
  const waitForVersion = (version: string): Promise<true> =>
    until(`all Nodes to be Ready with ${version}`, async () => {
      const nodes = await kubectl('get', 'nodes').catch(() => '')
      return NAMES.every((name) =>
        new RegExp(`^${name} +Ready .* ${version.replaceAll('+', '\\+')}$`, 'm').test(nodes),
      )
        ? true
        : null
    })

  test('restoring the pre-upgrade snapshot with --with-k3s also restores the old k3s version', async () => {
    const { k3s, lab } = site
    const spec = ({ version }: K3sBinary): string => site.spec('cached', specOf(`${version}, origin: cache`))
    await site.must(['apply', '-f', spec(k3s), '--yes', '--wait'], LONG_TIMEOUT)
    await saveKubeconfig()
    await kubectl('create', 'configmap', 'before', '-n', 'default')
    await site.must(['apply', '-f', spec(next), '--yes', '--wait'], LONG_TIMEOUT)
    await waitForVersion(next.version)
    await kubectl('create', 'configmap', 'after', '-n', 'default')
    const snapshot = `before-${next.version.replaceAll('+', '-')}-1`
    const restore = [
      'restore',
      'upgraded',
      '--snapshot',
      snapshot,
      '--with-k3s',
      '--confirm',
      'upgraded',
      '--wait',
    ]
    await site.must(restore, LONG_TIMEOUT)
    await waitForVersion(k3s.version)
    const kept = await kubectl('get', 'configmaps', '-n', 'default', '-o', 'name')
    expect(kept).toContain('configmap/before\n')
    expect(kept).not.toContain('configmap/after\n')
    for (const name of NAMES)
      expect(await lab.host(name).must('k3s --version; ls /usr/local/bin')).toMatch(
        new RegExp(`version ${k3s.version.replaceAll('+', '\\+')} (?!.*k3s-next)`, 's'),
      )
    expect((await site.drover(['apply', '-f', spec(k3s)])).stdout).toContain('Nothing to do')
  })

  test('a k3s agent that crashes mid-upgrade restarts on the old version, never ahead of the API server', async () => {
    const { k3s, lab } = site
    const one = lab.host('one')
    const two = lab.host('two')
    const apply = (name: string, version: string): Promise<string> =>
      site.must(['apply', '-f', site.spec(name, specOf(version)), '--yes', '--wait'], { timeoutMs: 600_000 })
    await apply('before', k3s.version)

    const seen: Versions[] = []
    const stop = new AbortController()
    const watching = (async () => {
      while (!stop.signal.aborted) {
        const now = await readVersions()
        if (now !== null) seen.push(now)
      }
    })()
    // Stop the server's Drover agent to delay its upgrade. The worker must wait for the server, so it has the
    // new binary downloaded but not yet in use.
    await one.must('systemctl stop drover-agent')
    const killed = (async () => {
      await until(
        'the new binary beside the old one',
        async () => ((await two.sh('test -e /usr/local/bin/k3s-next')).code === 0 ? true : null),
        { limitMs: 300_000 },
      )
      const back = await two.must(KILL_K3S_SCRIPT)
      await one.must('systemctl start drover-agent')
      return back
    })()
    const [, back] = await Promise.all([apply('after', next.version), killed])
    const last = await until('both to be new', async () => {
      const now = await readVersions()
      return now?.kubelets['two'] === next.version ? now : null
    })
    stop.abort()
    await watching

    expect(back).toContain(k3s.version)
    expect(last).toEqual({ api: next.version, kubelets: { one: next.version, two: next.version } })
    const isAhead = ({ api, kubelets }: Versions): boolean =>
      api === k3s.version && Object.values(kubelets).includes(next.version)
    expect(seen.filter(isAhead)).toEqual([])
    expect(seen.filter(({ api }) => api === k3s.version).length).toBeGreaterThan(0)
    for (const host of lab.hosts())
      expect(await host.must('/usr/local/bin/k3s --version; ls /usr/local/bin')).toMatch(
        new RegExp(`version ${next.version.replaceAll('+', '\\+')} (?!.*k3s-next)`, 's'),
      )
  })

  // Needs real k3s, because the fake k3s runs no pods.
  test.runIf(process.env['K3S_BIN'])(
    'a pod that fails after its host is upgraded blocks the next host, and `drover status` names it',
    async () => {
      const one = site.lab.host('one')
      const two = site.lab.host('two')
      await kubectl('apply', '-f', site.spec('frail', FAILING_POD))
      await kubectl('wait', '--for=condition=Ready', 'pod/frail', '--timeout=120s')
      await site.must(['apply', '-f', site.spec('back', specOf(site.k3s.version)), '--yes'])
      await one.must(
        `until grep -qF '"pods"' ${DROVER_LAYOUT.started}; do sleep 0.1; done; touch /srv/broken`,
        {
          timeoutMs: 300_000,
        },
      )
      const statusContains = async (text: string): Promise<true | null> =>
        (await site.drover(['status', 'upgraded'])).stdout.replaceAll(/\s+/g, ' ').includes(text) || null
      await until('status to name it', () => statusContains("before its upgrade aren't now: default/frail"))
      expect(await statusContains('ready on one before its k3s was upgraded')).toBe(true)
      expect(await two.must('/usr/local/bin/k3s --version')).toContain(next.version)
      await one.must('rm /srv/broken')
      await until(
        'the agent to follow',
        async () => (await readVersions())?.kubelets['two'] === site.k3s.version || null,
        { limitMs: 300_000 },
      )
    },
  )
})
