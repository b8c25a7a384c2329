import { fieldAt, type KubeObject } from './manifest-objects.ts'

/** A port of hosts, as `tcp/80`, that something takes; `isEverywhere`: for certain, and on each of them. */
export type HostPort = { readonly by: string; readonly port: string; readonly isEverywhere: boolean }

/** A host port of an object in a manifest. That of a Service is only taken where ServiceLB runs. */
export type ManifestPort = HostPort & { readonly isService: boolean }

/** Only so many ports of a manifest are compared with others. */
const MAX_PORTS = 2_048

const listAt = (fields: unknown, key: string): readonly unknown[] => {
  const value = fieldAt(fields, key)
  return Array.isArray(value) ? value : []
}

const portsAt = (owner: unknown, key: string): readonly string[] =>
  listAt(owner, 'ports').flatMap((entry) => {
    const [port, proto] = [fieldAt(entry, key), fieldAt(entry, 'protocol')]
    return typeof port === 'number' && port > 0 ? [`${proto === 'UDP' ? 'udp' : 'tcp'}/${String(port)}`] : []
  })

const ofPods = ({ kind, fields }: KubeObject, by: string): readonly HostPort[] => {
  const pod = kind === 'Pod' ? fields['spec'] : fieldAt(fields, 'spec', 'template', 'spec')
  const key = fieldAt(pod, 'hostNetwork') === true ? 'containerPort' : 'hostPort'
  const isEverywhere =
    kind === 'DaemonSet' && (fieldAt(pod, 'nodeSelector') ?? fieldAt(pod, 'affinity')) === undefined
  return listAt(pod, 'containers').flatMap((one) =>
    portsAt(one, key).map((port) => ({ by, port, isEverywhere })),
  )
}

/** ServiceLB gives a Service its ports on each host, or on those of the pool that its label names. */
const ofService = ({ fields }: KubeObject, by: string): readonly HostPort[] => {
  const { spec } = fields
  if (fieldAt(spec, 'type') !== 'LoadBalancer' || fieldAt(spec, 'loadBalancerClass') !== undefined) return []
  const isEverywhere =
    fieldAt(fields, 'metadata', 'labels', 'svccontroller.k3s.cattle.io/lbpool') === undefined
  return portsAt(spec, 'port').map((port) => ({ by, port, isEverywhere }))
}

/** The host ports that these objects take. */
export const manifestPorts = (objects: readonly KubeObject[]): readonly ManifestPort[] =>
  objects
    .flatMap((object) => {
      const by = `${object.kind} ${object.space}/${object.name}`.slice(0, 400)
      const isService = object.kind === 'Service'
      return (isService ? ofService : ofPods)(object, by).map((port) => ({ ...port, isService }))
    })
    .slice(0, MAX_PORTS)
