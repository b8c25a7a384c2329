import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { freePort } from '../free-port.ts'
import { type ApiClient, createApiClient } from './api-client.ts'
import { createPki, type Pki, writeControlPlaneFiles } from './pki.ts'
import { type KubernetesProgram, pathOfProgram } from './programs.ts'
import { until } from './until.ts'

export type ControlPlane = {
  readonly api: ApiClient
  readonly port: number
  readonly pki: Pki
  /** Has the admin's `kubeconfig`, and each program's log. */
  readonly folder: string
  /** Returns the path of a new etcd snapshot. */
  readonly takeSnapshot: () => Promise<string>
  /** Starts all programs again from a snapshot, and returns as soon as the API answers. */
  readonly restoreSnapshot: (file: string) => Promise<void>
  readonly stop: () => Promise<void>
}

type Flags = Readonly<Record<string, string>>
type Place = { readonly folder: string; readonly port: number; readonly etcd: string }

const etcdFlags = ({ folder, etcd }: Place, peer: string): Flags => ({
  'data-dir': `${folder}/etcd`,
  'unsafe-no-fsync': 'true',
  'listen-client-urls': etcd,
  'advertise-client-urls': etcd,
  'listen-peer-urls': peer,
  'initial-advertise-peer-urls': peer,
  'initial-cluster': `default=${peer}`,
})

const apiServerFlags = ({ folder, port, etcd }: Place): Flags => ({
  'etcd-servers': etcd,
  'bind-address': '127.0.0.1',
  'secure-port': String(port),
  // It may not be a loopback address, and nothing connects to it.
  'advertise-address': '192.0.2.1',
  'endpoint-reconciler-type': 'none',
  'tls-cert-file': `${folder}/serving.crt`,
  'tls-private-key-file': `${folder}/serving.key`,
  'client-ca-file': `${folder}/client-ca.crt`,
  'authorization-mode': 'Node,RBAC',
  'enable-admission-plugins': 'NodeRestriction',
  // Only the node lifecycle controller would remove this plugin's taint.
  'disable-admission-plugins': 'TaintNodesByCondition',
  'allow-privileged': 'true',
  'service-account-issuer': 'https://kubernetes.default.svc.cluster.local',
  'service-account-key-file': `${folder}/service.key`,
  'service-account-signing-key-file': `${folder}/service.key`,
  'service-cluster-ip-range': '10.43.0.0/16',
})

const clientFlags = ({ folder }: Place): Flags => ({
  kubeconfig: `${folder}/kubeconfig`,
  'leader-elect': 'false',
  'secure-port': '0',
})

const controllerFlags = (place: Place): Flags => ({
  ...clientFlags(place),
  // The test decides when a Node counts as down.
  controllers: '*,-node-lifecycle-controller',
  'pvclaimbinder-sync-period': '1s',
  'kube-api-qps': '200',
  'root-ca-file': `${place.folder}/server-ca.crt`,
  'service-account-private-key-file': `${place.folder}/service.key`,
  'cluster-signing-cert-file': `${place.folder}/client-ca.crt`,
  'cluster-signing-key-file': `${place.folder}/client-ca.key`,
  'flex-volume-plugin-dir': `${place.folder}/flex`,
})

const writeKubeconfig = ({ folder, port }: Place): void => {
  const cluster = { server: `https://127.0.0.1:${String(port)}`, 'certificate-authority': 'server-ca.crt' }
  const user = { 'client-certificate': 'client-admin.crt', 'client-key': 'client-admin.key' }
  const config = {
    'current-context': 'test',
    clusters: [{ name: 'test', cluster }],
    users: [{ name: 'test', user }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
  }
  writeFileSync(`${folder}/kubeconfig`, JSON.stringify(config), { mode: 0o600 })
}

/** `setpriv` makes the program end with this process, however that ends. */
const launch = (folder: string, program: KubernetesProgram, flags: Flags): ChildProcess => {
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
  const log = openSync(`${folder}/${program}.log`, 'w')
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', pathOfProgram(program), ...args], {
    // etcd 3.4 starts on arm64 only with this variable.
    env: { PATH: '/usr/bin:/bin', ...(process.arch === 'arm64' ? { ETCD_UNSUPPORTED_ARCH: 'arm64' } : {}) },
    stdio: ['ignore', log, log],
  })
  closeSync(log)
  return child
}

const hasEnded = (child: ChildProcess): boolean => child.exitCode !== null || child.signalCode !== null

/** Starts etcd, the API server, the controller manager and the scheduler on free loopback ports. */
export const startControlPlane = async (): Promise<ControlPlane> => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-kubernetes-'))
  const pki = await createPki()
  await writeControlPlaneFiles(folder, pki)
  const [port, etcdPort, peerPort] = await Promise.all([freePort(), freePort(), freePort()])
  const place = { folder, port, etcd: `http://127.0.0.1:${String(etcdPort)}` }
  writeKubeconfig(place)
  const api = createApiClient(folder, port)
  const children = new Map<KubernetesProgram, ChildProcess>()
  const start = (program: KubernetesProgram, flags: Flags): void =>
    void children.set(program, launch(folder, program, flags))
  const untilServed = (path: string): Promise<boolean> =>
    until(`the API server serves ${path}`, async () => {
      const [ended] = [...children].find(([, child]) => hasEnded(child)) ?? []
      if (ended !== undefined)
        throw new Error(
          `${ended} has ended:\n${readFileSync(`${folder}/${ended}.log`, 'utf8').slice(-2_000)}`,
        )
      return (await api.send('GET', path)).status === 200
    })
  const stop = async (): Promise<void> => {
    api.close()
    const running = [...children.values()].filter((child) => !hasEnded(child))
    await Promise.all(running.map((child) => (child.kill('SIGKILL'), once(child, 'exit'))))
    rmSync(folder, { recursive: true, force: true })
  }
  const peer = `http://127.0.0.1:${String(peerPort)}`
  const startAll = async (): Promise<void> => {
    start('etcd', etcdFlags(place, peer))
    start('kube-apiserver', apiServerFlags(place))
    await untilServed('/readyz')
    start('kube-controller-manager', controllerFlags(place))
    start('kube-scheduler', clientFlags(place))
  }
  const etcdctl = (...args: readonly string[]) =>
    promisify(execFile)(join(dirname(pathOfProgram('etcd')), 'etcdctl'), args)
  const takeSnapshot = async (): Promise<string> => {
    await etcdctl(`--endpoints=${place.etcd}`, 'snapshot', 'save', `${folder}/snapshot.db`)
    return `${folder}/snapshot.db`
  }
  const restoreSnapshot = async (file: string): Promise<void> => {
    for (const child of children.values()) await (child.kill('SIGKILL'), once(child, 'exit'))
    children.clear()
    rmSync(`${folder}/etcd`, { recursive: true })
    const member = [`--initial-cluster=default=${peer}`, `--initial-advertise-peer-urls=${peer}`]
    await etcdctl('snapshot', 'restore', file, `--data-dir=${folder}/etcd`, ...member)
    await startAll()
  }
  try {
    await startAll()
    await untilServed('/api/v1/namespaces/default/serviceaccounts/default')
  } catch (error) {
    await stop()
    throw error
  }
  return { api, port, pki, folder, takeSnapshot, restoreSnapshot, stop }
}
