import { expect, it } from 'vitest'
import { type PodSpec, PodSpecSchema } from '../kubernetes/pod-spec.ts'
import { buildLoadPod, chooseDatabase } from './load-pod.ts'

const claim = { namespace: 'shop', name: 'data' }
const mounting = (name: string, more = {}) => ({ name, volumeMounts: [{ name: 'data' }], ...more })
const DATA = { name: 'data', persistentVolumeClaim: { claimName: 'data' } }

const userOf = (name: string, spec: object, activity = 'running') => ({
  name,
  activity,
  labels: { app: 'db' },
  spec: PodSpecSchema.parse({ containers: [mounting('db')], volumes: [DATA], ...spec }),
})
const build = (spec: object, container: string | null = null, services = []) =>
  JSON.parse(
    JSON.stringify(
      buildLoadPod(userOf('', spec), services, { claim, volume: 'pvc-12345', node: 'two', container }),
    ),
  ) as { metadata: object; spec: PodSpec }

it('has nothing that a client could reach it by, and nothing that ties it to the original', () => {
  const { metadata, spec } = build({
    hostNetwork: true,
    subdomain: 'db',
    nodeSelector: { disk: 'ssd' },
    securityContext: { fsGroup: 999 },
    initContainers: [{ name: 'chown' }, { name: 'proxy', restartPolicy: 'Always' }],
    containers: [
      mounting('db', {
        ports: [{ containerPort: 5432, hostPort: 5432 }],
        livenessProbe: {},
        resources: { requests: { memory: '1Gi' }, limits: { memory: '1Gi', 'nvidia.com/gpu': '1' } },
      }),
      mounting('web'),
    ],
  })
  expect(metadata).toEqual({ name: 'data-partial-12345', labels: { 'drover.io/load': 'pvc-12345' } })
  expect(spec).toMatchObject({
    nodeName: 'two',
    securityContext: { fsGroup: 999 },
    initContainers: [{ name: 'chown' }],
  })
  expect(['hostNetwork', 'subdomain', 'nodeSelector'].filter((field) => field in spec)).toEqual([])
  expect(
    spec.containers.map(({ name, ports, resources, livenessProbe }) => ({
      name,
      ports,
      resources,
      livenessProbe,
    })),
  ).toEqual([
    {
      name: 'db',
      ports: [{ containerPort: 5432 }],
      resources: { requests: { cpu: '0', memory: '0' }, limits: { memory: '1Gi' } },
    },
  ])
})

it('writes to no volume of the original, and keeps its settings', () => {
  const volumes = [
    DATA,
    { name: 'backups', persistentVolumeClaim: { claimName: 'backups' } },
    { name: 'socket', hostPath: { path: '/run/postgresql' } },
    { name: 'share', nfs: { server: 'nas' } },
    { name: 'clock', hostPath: { path: '/etc/localtime' } },
    { name: 'settings', configMap: { name: 'db' } },
  ]
  const { spec } = build({
    volumes,
    containers: [{ name: 'db', volumeMounts: volumes.map(({ name }) => ({ name })) }],
  })
  expect(spec.volumes).toMatchObject([
    { persistentVolumeClaim: { claimName: 'data-partial-12345' } },
    ...['backups', 'socket', 'share'].map((name) => ({ name, emptyDir: {} })),
    ...volumes.slice(-2),
  ])
})

it("runs the database beside a sidecar that has the command, and leads its Service's name to itself", () => {
  const services = ['db', 'web'].map((name) => ({ metadata: { name }, spec: { selector: { app: name } } }))
  const { spec } = build(
    { containers: [{ name: 'tools' }, mounting('db'), mounting('web')] },
    'tools',
    services,
  )
  expect(spec).toMatchObject({
    containers: [{ name: 'tools' }, { name: 'db' }],
    hostAliases: [
      { ip: '127.0.0.1', hostnames: ['db', 'db.shop', 'db.shop.svc', 'db.shop.svc.cluster.local'] },
    ],
  })
})

it("copies the workload that has the command's container, and never a Job", () => {
  const users = [
    userOf('CronJob shop/a', {}, 'job'),
    userOf('Deployment shop/b', {}, 'idle'),
    userOf('Deployment shop/web', { containers: [mounting('web')] }),
    userOf('StatefulSet shop/postgres', {}),
  ]
  const choose = (some: typeof users, container: string | null) =>
    chooseDatabase(some, { claim, container })?.name
  expect([
    choose(users, null),
    choose(users, 'web'),
    choose(users.slice(0, 3), 'db'),
    choose(users.slice(0, 1), null),
  ]).toEqual(['StatefulSet shop/postgres', 'Deployment shop/web', 'Deployment shop/b', undefined])
})
