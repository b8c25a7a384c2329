import type { RouteName } from '@drover/protocol'

type RoutePrefix = RouteName extends `${infer Name}.${string}` ? Name : never
type Tag = { readonly name: string; readonly description: string }

const HOSTS = { name: 'Hosts', description: 'Machines with a Drover agent' }
const CLUSTERS = {
  name: 'Clusters',
  description: 'k3s clusters and the requests made to them',
}
const PLANS = { name: 'Plans', description: 'What Drover would do; nothing happens before you approve it' }
const RUNS = { name: 'Runs', description: 'Executions of approved plans' }
const SNAPSHOTS = {
  name: 'Snapshots',
  description: 'Snapshots, their backups on the coordinator, and their schedules',
}
const VOLUMES = { name: 'Volumes', description: 'Backups and restores of the data in local-path volumes' }
const ACCESS = {
  name: 'Access',
  description: 'Join commands for hosts, and API tokens for people and programs',
}
const FILES = { name: 'Files', description: 'What hosts download' }
const COORDINATOR = { name: 'Coordinator', description: "The coordinator's status, events and monitoring" }

/** The OpenAPI tag for each route name prefix. */
export const OPENAPI_TAGS: { readonly [N in RoutePrefix]: Tag } = {
  host: HOSTS,
  'host-label': HOSTS,
  'agent-update': HOSTS,
  cluster: CLUSTERS,
  maintenance: { name: 'Maintenance', description: 'Drains and reboots of hosts' },
  condition: CLUSTERS,
  'what-if': CLUSTERS,
  workload: CLUSTERS,
  'os-update': CLUSTERS,
  etcd: CLUSTERS,
  secret: CLUSTERS,
  certificate: CLUSTERS,
  version: CLUSTERS,
  request: CLUSTERS,
  forecast: PLANS,
  run: RUNS,
  rollout: { name: 'Rollouts', description: 'One change to many clusters: a canary first, then waves' },
  template: { name: 'Templates', description: 'One spec for many single-host clusters' },
  snapshot: SNAPSHOTS,
  copy: SNAPSHOTS,
  retention: SNAPSHOTS,
  archive: SNAPSHOTS,
  'backup-status': SNAPSHOTS,
  'recovery-key': SNAPSHOTS,
  'backup-host': SNAPSHOTS,
  drill: SNAPSHOTS,
  namespace: SNAPSHOTS,
  volume: VOLUMES,
  repository: VOLUMES,
  firing: SNAPSHOTS,
  target: SNAPSHOTS,
  token: ACCESS,
  access: ACCESS,
  kubeconfig: ACCESS,
  relay: { name: 'Relay', description: 'Streams to the Kubernetes API and sshd of hosts behind NAT' },
  artifact: FILES,
  installer: FILES,
  api: COORDINATOR,
  health: COORDINATOR,
  coordinator: COORDINATOR,
  event: COORDINATOR,
  task: { name: 'Background tasks', description: "The coordinator's periodic tasks and their results" },
  finding: COORDINATOR,
  recovery: COORDINATOR,
  succession: COORDINATOR,
  live: COORDINATOR,
  audit: COORDINATOR,
  metrics: COORDINATOR,
  receiver: COORDINATOR,
  session: ACCESS,
  usage: HOSTS,
  spec: CLUSTERS,
}
