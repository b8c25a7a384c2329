// A dump is loaded in a copy of the database's pod. A client that reached the empty database first would
// create its own tables, and the dump's would then fail.
import { type ClaimRef, LOAD_LABEL, partialClaimOf } from '@drover/protocol/volumes'
import * as z from 'zod'
import { hostPathsOf } from '../kubernetes/host-paths.ts'
import { LabelsSchema, matchesSelector } from '../kubernetes/label-selector.ts'
import type { Container, PodSpec } from '../kubernetes/pod-spec.ts'
import { type ClaimUser, commandContainerOf, volumeNamesFor } from './claim-users.ts'

export const ServiceSchema = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({ selector: LabelsSchema }),
})

export type Load = {
  readonly claim: ClaimRef
  readonly volume: string
  readonly node: string
  /** Where the command runs. Null: in the first container that mounts the claim. */
  readonly container: string | null
}

/** The other fields place the pod, or make it reachable. */
const COPIED_FIELDS = [
  'automountServiceAccountToken',
  'dnsConfig',
  'enableServiceLinks',
  'hostUsers',
  'hostname',
  'imagePullSecrets',
  'priorityClassName',
  'runtimeClassName',
  'securityContext',
  'serviceAccountName',
  'terminationGracePeriodSeconds',
  'tolerations',
] as const

/** Returns the workload whose pod is copied. One that runs comes before one that is scaled to zero. */
export const chooseDatabase = (
  users: readonly ClaimUser[],
  { claim, container }: Pick<Load, 'claim' | 'container'>,
): ClaimUser | undefined => {
  const nameOf = ({ name }: ClaimUser): string => name.slice(name.indexOf('/'))
  // The dump was made in the first pod by name.
  const able = users
    .filter(({ spec }) => commandContainerOf(spec, claim, container) !== undefined)
    .toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))
  return (
    able.find(({ activity }) => activity === 'running') ?? able.find(({ activity }) => activity === 'idle')
  )
}

/** The pod's other containers may be clients. A command in a sidecar needs the database's container too. */
const containersFor = (spec: PodSpec, { claim, container }: Load): readonly Container[] => {
  const volumes = volumeNamesFor(spec, claim)
  const writesClaim = ({ volumeMounts }: Container): boolean =>
    volumeMounts.some(({ name, readOnly }) => volumes.includes(name) && !readOnly)
  const own = commandContainerOf(spec, claim, container)
  const database = own !== undefined && writesClaim(own) ? own : spec.containers.find(writesClaim)
  return spec.containers.filter((one) => one === own || one === database)
}

/** It requests nothing, because it runs beside the original. A slow load mustn't fail a liveness probe. */
const copyContainer = ({ livenessProbe: _probe, ports, resources, ...rest }: Container): object => ({
  ...rest,
  ports: ports.map(({ hostPort: _port, hostIP: _address, ...port }) => port),
  resources: {
    requests: { cpu: '0', memory: '0' },
    limits: { cpu: resources.limits['cpu'], memory: resources.limits['memory'] },
  },
  terminationMessagePolicy: 'FallbackToLogsOnError',
})

const SETTINGS_VOLUMES = ['configMap', 'secret', 'projected', 'downwardAPI', 'emptyDir', 'image', 'csi']

/** Any volume that the original may write to is replaced by an empty one. */
const copyVolumes = (spec: PodSpec, load: Load): readonly object[] => {
  const own = volumeNamesFor(spec, load.claim)
  const mounts = [...spec.initContainers, ...spec.containers].flatMap(({ volumeMounts }) => volumeMounts)
  const hostFiles = hostPathsOf(spec).filter(
    ({ volume, path, holdsData }) =>
      mounts.every(({ name, readOnly }) => name !== volume || readOnly) ||
      (!holdsData && path.startsWith('/etc/')),
  )
  return spec.volumes.map((volume) => {
    const { name } = volume
    if (own.includes(name)) return { name, persistentVolumeClaim: { claimName: partialClaimOf(load).name } }
    const isKept =
      SETTINGS_VOLUMES.some((kind) => kind in volume) || hostFiles.some((one) => one.volume === name)
    return isKept ? volume : { name, emptyDir: {} }
  })
}

/** A command that connects through the database's Service must reach the copy, and not the original. */
const aliasesFor = (
  { labels }: ClaimUser,
  services: readonly z.infer<typeof ServiceSchema>[],
  { namespace }: ClaimRef,
): readonly object[] => {
  const suffixes = ['', `.${namespace}`, `.${namespace}.svc`, `.${namespace}.svc.cluster.local`]
  const hostnames = services
    .filter(({ spec }) => matchesSelector(labels, { matchLabels: spec.selector, matchExpressions: [] }))
    .flatMap(({ metadata }) => suffixes.map((suffix) => `${metadata.name}${suffix}`))
  return hostnames.length === 0 ? [] : [{ ip: '127.0.0.1', hostnames }]
}

/** Without the original's labels, no Service selects the pod and no controller adopts it. */
export const buildLoadPod = (
  database: ClaimUser,
  services: readonly z.infer<typeof ServiceSchema>[],
  load: Load,
): object => {
  const { spec } = database
  return {
    metadata: { name: partialClaimOf(load).name, labels: { [LOAD_LABEL]: load.volume } },
    spec: {
      ...Object.fromEntries(COPIED_FIELDS.map((field) => [field, spec[field]])),
      nodeName: load.node,
      restartPolicy: 'Never',
      hostAliases: aliasesFor(database, services, load.claim),
      initContainers: spec.initContainers
        .filter((one) => one['restartPolicy'] !== 'Always')
        .map(copyContainer),
      containers: containersFor(spec, load).map(copyContainer),
      volumes: copyVolumes(spec, load),
    },
  }
}

/** Denies all connections to the pod's address. */
export const buildLoadPolicy = (load: Pick<Load, 'claim' | 'volume'>): object => ({
  metadata: { name: partialClaimOf(load).name },
  spec: { podSelector: { matchLabels: { [LOAD_LABEL]: load.volume } }, policyTypes: ['Ingress'] },
})
