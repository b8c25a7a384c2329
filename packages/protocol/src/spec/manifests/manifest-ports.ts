import { fieldAt, type KubeObject } from './manifest-objects.ts'

/**
 * A host port, such as `tcp/80`, and the workload that uses it. `isEverywhere` means that it certainly does
 * so on every host.
 */
export type HostPort = { readonly by: string; readonly port: string; readonly isEverywhere: boolean }

/** A host port of an object in a manifest. A Service uses it only if ServiceLB runs. */
export type ManifestPort = HostPort & { readonly isService: boolean }

/** The maximum number of a manifest's ports that are checked for conflicts. */
const MAX_PORTS = 2_048

const listAt = (fields: unknown, key: string): readonly unknown[] => {
  const value = fieldAt(fields, key)
  return Array.isArray(value) ? value : []
}

const portsAt = (owner: unknown, key: string): readonly string[] =>
  listAt(owner, 'ports').flatMap((entry) => {
    const port = fieldAt(entry, key)
    const proto = fieldAt(entry, 'protocol')
    return typeof port === 'number' && port > 0 ? [`${proto === 'UDP' ? 'udp' : 'tcp'}/${String(port)}`] : []
  })

const podHostPorts = ({ kind, fields }: KubeObject, by: string): readonly HostPort[] => {
  const pod = kind === 'Pod' ? fields['spec'] : fieldAt(fields, 'spec', 'template', 'spec')
  const key = fieldAt(pod, 'hostNetwork') === true ? 'containerPort' : 'hostPort'
  const isEverywhere =
    kind === 'DaemonSet' && (fieldAt(pod, 'nodeSelector') ?? fieldAt(pod, 'affinity')) === undefined
  return listAt(pod, 'containers').flatMap((one) =>
    portsAt(one, key).map((port) => ({ by, port, isEverywhere })),
  )
}

/** ServiceLB opens a Service's ports on every host, or only on the pool that its label names. */
const serviceHostPorts = ({ fields }: KubeObject, by: string): readonly HostPort[] => {
  const { spec } = fields
  if (fieldAt(spec, 'type') !== 'LoadBalancer' || fieldAt(spec, 'loadBalancerClass') !== undefined) return []
  const isEverywhere =
    fieldAt(fields, 'metadata', 'labels', 'svccontroller.k3s.cattle.io/lbpool') === undefined
  return portsAt(spec, 'port').map((port) => ({ by, port, isEverywhere }))
}

/** Returns the host ports that these objects use. */
export const manifestPorts = (objects: readonly KubeObject[]): readonly ManifestPort[] =>
  objects
    .flatMap((object) => {
      const by = `${object.kind} ${object.namespace}/${object.name}`.slice(0, 400)
      const isService = object.kind === 'Service'
      return (isService ? serviceHostPorts : podHostPorts)(object, by).map((port) => ({ ...port, isService }))
    })
    .slice(0, MAX_PORTS)
