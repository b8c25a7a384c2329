// An application behind a Service on a real k3s, with a client on every Node that keeps asking it by name.
import { expect } from 'vitest'
import * as z from 'zod'
import { stdoutOrThrow } from '../command.ts'
import type { Host } from '../host.ts'
import { until } from '../until.ts'
import { enterPodNetwork, kubectl, type TestPod } from './pods.ts'

const IMAGE = { image: 'docker.io/library/busybox:lab', imagePullPolicy: 'Never' }
/** On each host, so that it can be read without the API and outlives the pod. */
const CLIENT_LOG = '/var/log/web-client/answers'
const CLIENT = `trap exit TERM; while :; do timeout 5 wget -qO- http://web/etc/hostname 2>/tmp/error || echo "failed $(date +%T) $(cat /tmp/error)"; sleep 0.3; done >>${CLIENT_LOG}`
const LIMIT = { limitMs: 240_000 }

const workload = (kind: string, app: string, { pod, ...spec }: { pod: object; replicas?: number }) => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name: app },
  spec: {
    ...spec,
    selector: { matchLabels: { app } },
    template: { metadata: { labels: { app } }, spec: pod },
  },
})

const SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web' },
  spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
}

const WEB_POD = {
  // httpd ignores SIGTERM, so it answers for this long while kube-proxy stops sending it requests.
  terminationGracePeriodSeconds: 10,
  containers: [
    {
      name: 'web',
      ...IMAGE,
      command: ['httpd', '-f', '-h', '/'],
      ports: [{ containerPort: 80, hostPort: 80 }],
      readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 2, timeoutSeconds: 5 },
    },
  ],
}

const CLIENT_POD = {
  terminationGracePeriodSeconds: 0,
  containers: [
    {
      name: 'client',
      ...IMAGE,
      command: ['sh', '-c', CLIENT],
      volumeMounts: [{ name: 'log', mountPath: '/var/log/web-client' }],
    },
  ],
  volumes: [{ name: 'log', hostPath: { path: '/var/log/web-client', type: 'DirectoryOrCreate' } }],
}

/** Deploys the application and its clients. Each replica takes its host's port 80, and answers with its name. */
export const deployWebApp = async (server: Host, replicas: number): Promise<void> => {
  const items = [
    SERVICE,
    workload('Deployment', 'web', { replicas, pod: WEB_POD }),
    workload('DaemonSet', 'client', { pod: CLIENT_POD }),
  ]
  await kubectl(server, ['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  await kubectl(server, ['rollout', 'status', 'deployment/web', '--timeout=240s'])
}

const PodsSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string() }),
      spec: z.object({ nodeName: z.string().default('') }),
      status: z.object({ podIP: z.string().default('') }),
    }),
  ),
})

/** Lists the replicas or the clients. */
export const listPods = async (server: Host, app: 'web' | 'client') =>
  PodsSchema.parse(
    JSON.parse(await kubectl(server, ['get', 'pods', '-l', `app=${app}`, '-o', 'json'])),
  ).items.map(({ metadata, spec, status }) => ({
    name: metadata.name,
    node: spec.nodeName,
    ip: status.podIP,
  }))

const readLog = async (host: Host): Promise<readonly string[]> =>
  (await host.sh(`cat ${CLIENT_LOG}`)).stdout.split('\n').slice(0, -1)

/** Returns a function that lists the results of a host's client from now on: a replica's name, or a failure. */
export const watchClient = async (host: Host): Promise<() => Promise<readonly string[]>> => {
  const { length } = await readLog(host)
  return async () => (await readLog(host)).slice(length)
}

export const isFailure = (result: string): boolean => result.startsWith('failed')

/** Waits until the client on each host gets an answer from each replica, and so DNS and the Service work. */
export const waitForAllReplicas = async (server: Host, hosts: readonly Host[]): Promise<void> => {
  const clients = await Promise.all(hosts.map(watchClient))
  const results = () => Promise.all(clients.map((read) => read()))
  await until(
    'every client to reach every replica',
    async () => {
      const replicas = await listPods(server, 'web')
      const all = await results()
      return all.every((own) => replicas.every(({ name }) => own.includes(name))) || null
    },
    {
      ...LIMIT,
      everyMs: 3000,
      saw: async () =>
        `${JSON.stringify((await results()).map((own) => own.slice(-5)))}\n${await kubectl(server, ['get', 'pods', '-A', '-o', 'wide'])}`,
    },
  )
}

/**
 * Runs a host's programs in the network of its client. After a reboot, the API has the old address for a
 * while.
 */
export const enterClient = (server: Host, host: Host): Promise<TestPod> =>
  until(
    `the client on ${host.name}`,
    async () => {
      const { ip = 'none' } = (await listPods(server, 'client')).find(({ node }) => node === host.name) ?? {}
      const pod = await enterPodNetwork(host, ip)
      return (await pod.exec(['true'])).code === 0 ? pod : null
    },
    LIMIT,
  )

/** Checks that pods have this MTU, and that each client exchanges packets of that size with each replica. */
export const expectFullSizePackets = async (
  server: Host,
  hosts: readonly Host[],
  mtu: number,
): Promise<void> => {
  const replicas = await listPods(server, 'web')
  for (const host of hosts) {
    const pod = await enterClient(server, host)
    const run = async (line: string): Promise<string> =>
      stdoutOrThrow([line], await pod.exec(line.split(' ')))
    expect(await run('ip link show eth0')).toContain(` mtu ${String(mtu)} `)
    for (const { ip } of replicas) {
      // The IP and ICMP headers take 28 bytes.
      await run(`ping -c 1 -w 10 -M do -s ${String(mtu - 28)} ${ip}`)
      await run(`curl -fsS -m 60 -o /dev/null http://${ip}/bin/busybox`)
    }
  }
}
