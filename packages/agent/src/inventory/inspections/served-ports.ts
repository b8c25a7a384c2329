import * as z from 'zod'
import type { InspectionReport, Port } from '@drover/protocol/inspections'
import type { HostReader } from '../../host/host.ts'
import { listObjects } from '../../host/read/kube-objects.ts'
import { runningPodsQuery } from '../../host/read/workload-pods.ts'

const protocol = z.string().default('TCP')

const ServiceSchema = z.object({
  spec: z.object({
    type: z.string().default('ClusterIP'),
    externalIPs: z.array(z.string()).default([]),
    healthCheckNodePort: z.int().optional(),
    ports: z.array(z.object({ protocol, port: z.int(), nodePort: z.int().optional() })).default([]),
  }),
})

const containers = z
  .array(z.object({ ports: z.array(z.object({ protocol, hostPort: z.int().optional() })).default([]) }))
  .default([])
const PodSchema = z.object({ spec: z.object({ containers, initContainers: containers }) })

/** The firewall has no rules for SCTP. */
const toPorts = (name: string, numbers: readonly (number | undefined)[]): readonly Port[] => {
  const proto = name.toLowerCase()
  return numbers.flatMap((port = 0) =>
    port > 0 && (proto === 'tcp' || proto === 'udp') ? { proto, port } : [],
  )
}

const portsOfService = ({ spec }: z.infer<typeof ServiceSchema>): readonly Port[] => {
  const isExternal = spec.type === 'LoadBalancer' || spec.externalIPs.length > 0
  return [
    ...spec.ports.flatMap((one) => toPorts(one.protocol, [isExternal ? one.port : undefined, one.nodePort])),
    ...toPorts('TCP', [spec.healthCheckNodePort]),
  ]
}

const portsOfPod = ({ spec }: z.infer<typeof PodSchema>): readonly Port[] =>
  [...spec.containers, ...spec.initContainers]
    .flatMap(({ ports }) => ports)
    .flatMap((one) => toPorts(one.protocol, [one.hostPort]))

/** An Ingress is served at the ports of its controller's Service or pods. */
export const inspectServedPorts = async (host: HostReader): Promise<InspectionReport<'served-ports'>> => {
  const services = await listObjects(host, '/api/v1/services', ServiceSchema)
  const pods = await listObjects(host, `/api/v1/pods?${runningPodsQuery()}`, PodSchema)
  const all = [...services.flatMap(portsOfService), ...pods.flatMap(portsOfPod)]
  return { ports: [...new Map(all.map((one) => [`${one.proto} ${String(one.port)}`, one])).values()] }
}
