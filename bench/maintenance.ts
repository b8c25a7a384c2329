import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { webDeployment } from '../test/kit/builders/web-deployment.ts'
import { applySpec } from '../test/lab/drover/example-specs.ts'
import { nextK3sBinary } from '../test/lab/drover/k3s-binary.ts'
import { readBootCount } from '../test/lab/drover/maintenance-lab.ts'
import { kubectl } from '../test/lab/drover/pods.ts'
import type { Site } from '../test/lab/drover/site.ts'
import { until } from '../test/lab/until.ts'
import { fetchAdminKubeconfig } from './ha/start-probe.ts'
import { k3sLabelOf, measureOnLabHosts } from './on-site.ts'
import type { BenchRow } from './row.ts'

const TITLE = 'two slow replicas during maintenance'
const SERVERS = ['one', 'two', 'three'] as const
const NODE_PORT = 30_080
const LONG = { timeoutMs: 1_800_000 }

const SPREAD = { labelSelector: { matchLabels: { app: 'web' } }, topologyKey: 'kubernetes.io/hostname' }
const WORKLOAD = [
  webDeployment({
    name: 'web',
    replicas: 2,
    startup: '/bin/busybox sleep 90',
    spec: {
      affinity: {
        podAntiAffinity: {
          preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: SPREAD }],
        },
      },
    },
  }),
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 8080, nodePort: NODE_PORT }] },
  },
]

const specOf = (version: string): object => ({
  cluster: 'home',
  k3s: { version, origin: 'cache' },
  servers: { names: SERVERS },
  options: { disable: ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik'] },
  upgrade: { drain: true },
})

/** Probes the workload from when both replicas serve, during `work`, and until both are ready again. */
const measureDuring = async (site: Site, name: string, work: () => Promise<unknown>): Promise<BenchRow> => {
  const program = fileURLToPath(new URL('ha/ask-service.ts', import.meta.url))
  const kubeconfig = await fetchAdminKubeconfig(site, site.lab.host('one'))
  const args = [program, kubeconfig, String(NODE_PORT), ...site.lab.hosts().map(({ address }) => address)]
  const child = site.lab.admin.spawn([process.execPath, ...args], { stdio: ['ignore', 'pipe', 'inherit'] })
  const lines: string[] = []
  if (child.stdout !== null)
    createInterface({ input: child.stdout }).on('line', (line) => void lines.push(line))
  const isSteady = (): true | null => [...new Set(lines.slice(-20))].toSorted().join() === '2,served' || null
  try {
    await until('two serving replicas', isSteady, { limitMs: 600_000 })
    const from = lines.length
    const startedAt = performance.now()
    await work()
    const seconds = Math.round((performance.now() - startedAt) / 1000)
    await until('two serving replicas', isSteady, { limitMs: 600_000 })
    const { served = [], failed = [], ...counts } = Object.groupBy(lines.slice(from), (line) => line)
    const requests = `${String(failed.length)} of ${String(failed.length + served.length)} requests failed`
    const value = `at least ${String(Math.min(...Object.keys(counts).map(Number)))} ready; ${requests}; ${String(seconds)} s`
    process.stdout.write(`${name}: ${value}\n`)
    return { name, value, k3s: k3sLabelOf(site) }
  } finally {
    child.kill('SIGKILL')
  }
}

const rebootInPlainLoop = async ({ lab }: Site): Promise<void> => {
  for (const host of lab.hosts()) {
    const boots = readBootCount(host)
    await host.must(`k3s kubectl drain ${host.name} --ignore-daemonsets --delete-emptydir-data`, LONG)
    await host.sh('systemctl reboot')
    await until(`${host.name} to boot`, () => readBootCount(host) > boots || null, { limitMs: 600_000 })
    const isBack = `systemctl -q is-active k3s && k3s kubectl get node ${host.name} | grep -qw Ready`
    await host.must(`until ${isBack} && k3s kubectl uncordon ${host.name}; do sleep 1; done`, LONG)
  }
}

const measure = async (site: Site): Promise<readonly BenchRow[]> => {
  const next = await nextK3sBinary(join(site.adminDir, 'next'), site.k3s)
  await site.must(['artifacts', 'import', next.path, '--version', next.version], LONG)
  await Promise.all(SERVERS.map((name) => site.join(site.lab.host(name))))
  await Promise.all(SERVERS.map((name) => site.inventory(name)))
  await applySpec(site, specOf(site.k3s.version))
  await kubectl(
    site.lab.host('one'),
    ['apply', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: WORKLOAD }),
  )
  const upgrade = ['apply', '-f', site.spec('next', JSON.stringify(specOf(next.version))), '--yes', '--wait']
  return [
    await measureDuring(site, 'drover reboot', () => site.must(['reboot', 'home', '--yes', '--wait'], LONG)),
    await measureDuring(site, 'draining upgrade', () => site.must(upgrade, LONG)),
    await measureDuring(site, 'kubectl drain, reboot and uncordon', () => rebootInPlainLoop(site)),
  ]
}

/** Measures what the maintenance of three servers does to two replicas that take 90 s to become ready. */
export const measureMaintenance = async (): Promise<readonly BenchRow[]> =>
  ['K3S_BIN', 'K3S_NEXT_BIN', 'K3S_IMAGES'].every((name) => name in process.env)
    ? measureOnLabHosts(TITLE, { name: 'bench-maint', hosts: SERVERS }, measure)
    : [{ name: TITLE, value: 'needs K3S_BIN, K3S_NEXT_BIN and K3S_IMAGES' }]
