import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Volume } from '@drover/protocol/volumes'
import { POSTGRES_IMAGE } from '../applications/images.ts'
import type { Host } from '../host.ts'
import { until } from '../until.ts'
import type { Laptop } from './laptop.ts'
import { type RecoveryLab, runOn } from './recovery-story.ts'

/** Makes the laptop's kubectl and Helm use this server, as its admin. */
export const copyKubeconfig = async (server: Host, { home }: Laptop): Promise<void> => {
  const kubeconfig = await server.readFile('/etc/rancher/k3s/k3s.yaml')
  mkdirSync(join(home, '.kube'), { recursive: true })
  writeFileSync(join(home, '.kube/config'), kubeconfig.replace('127.0.0.1', server.address), { mode: 0o600 })
}

export const importRestic = async (coordinator: Host, restic: string): Promise<void> => {
  await coordinator.writeFile('/root/restic', readFileSync(restic), 0o755)
  await runOn(
    coordinator,
    `drover artifacts import restic --kind restic --arch ${process.arch === 'arm64' ? 'arm64' : 'amd64'}`,
  )
}

const CLAIM_SPEC = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }

export const claimObject = (namespace: string, name: string, spec: object = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace, name, labels: { app: name } },
  spec: { ...CLAIM_SPEC, ...spec },
})

export const namespaceObject = (name: string) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })

/** The pod prefers a host instead of requiring it, so that it can follow its volume. */
const podTemplate = (app: string, node: string, { volumes = [], ...container }: Record<string, unknown>) => {
  const preference = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }] }
  const containers = [
    {
      name: app,
      imagePullPolicy: 'Never',
      volumeMounts: [{ name: 'data', mountPath: '/data' }],
      ...container,
    },
  ]
  const affinity = {
    nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] },
  }
  return {
    selector: { matchLabels: { app } },
    template: { metadata: { labels: { app } }, spec: { containers, volumes, affinity } },
  }
}

/** A Deployment that mounts the claim of its own name at /data. */
export const filesWorkload = (namespace: string, name: string, node: string): readonly object[] => {
  const container = {
    image: 'docker.io/library/busybox:lab',
    command: ['sh', '-c', 'trap exit TERM; sleep 1d & wait'],
  }
  const spec = podTemplate(name, node, {
    ...container,
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }],
  })
  return [
    claimObject(namespace, name),
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { namespace, name }, spec },
  ]
}

/** A StatefulSet of PostgreSQL, whose claim is `data-NAME-0`. */
export const postgresWorkload = (namespace: string, name: string, node: string): object => {
  const readinessProbe = { tcpSocket: { port: 5432 }, periodSeconds: 2 }
  // With PGHOST, psql can't reach the temporary server that initialises the folder.
  const variables = { PGDATA: '/data/pg', PGHOST: '127.0.0.1', POSTGRES_HOST_AUTH_METHOD: 'trust' }
  const env = Object.entries(variables).map(([variable, value]) => ({ name: variable, value }))
  const container = { image: POSTGRES_IMAGE, env, readinessProbe }
  const spec = {
    ...podTemplate(name, node, container),
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: CLAIM_SPEC }],
  }
  return { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { namespace, name }, spec }
}

export const applyObjects = async (server: Host, items: readonly object[]): Promise<void> => {
  await server.writeFile('/root/objects.json', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  await runOn(server, 'k3s kubectl apply -f objects.json')
}

/** Runs a script in a workload's pod, once that is there and the script succeeds. */
export const inPod = async (server: Host, target: string, script: string): Promise<string> => {
  const [namespace = '', ...name] = target.split('/')
  const run = () =>
    server.exec([
      '/usr/local/bin/k3s',
      'kubectl',
      'exec',
      '-n',
      namespace,
      name.join('/'),
      '--',
      'sh',
      '-ec',
      script,
    ])
  const saw = async () =>
    `${(await run()).stderr}${(await server.sh('k3s kubectl get pods,pvc -A -o wide')).stdout}`
  const succeeded = async () => run().then((result) => (result.code === 0 ? result : null))
  return (await until(`${script} in ${target}`, succeeded, { limitMs: 300_000, everyMs: 2000, saw })).stdout
}

export const listVolumes = async (coordinator: Host): Promise<Record<string, Volume>> => {
  const volumes = JSON.parse(await coordinator.must('drover get volumes home -o json')) as Volume[]
  return Object.fromEntries(volumes.map((volume) => [volume.name, volume]))
}

/** Waits until a command's output, with its lines joined, matches. */
export const awaitOutput = async (host: Host, command: string, pattern: RegExp): Promise<string> => {
  const saw = async (): Promise<string> => (await host.sh(`${command} 2>&1`)).stdout.replaceAll(/\s+/g, ' ')
  const matching = async () => saw().then((text) => (pattern.test(text) ? text : null))
  return until(`${command} to match ${String(pattern)}`, matching, { limitMs: 300_000, everyMs: 2000, saw })
}

/** Applies the spec of `home`, whose only server is `one`. */
export const applyHome = async (
  { lab, k3s }: RecoveryLab,
  more: string,
  disabled: readonly string[] = [],
): Promise<string> => {
  const spec = `cluster: home
k3s: { version: ${k3s.version} }
servers: { names: [one] }
options: { disable: [${['metrics-server', ...disabled].join(', ')}] }
${more}`
  await lab.host('one').writeFile('/root/home.yaml', spec)
  return runOn(lab.host('one'), 'drover apply -f home.yaml --yes --wait')
}
