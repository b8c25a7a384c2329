import { expect, it } from 'vitest'
import { inspectServedPorts } from './served-ports.ts'

it('lists the ports of load balancers, NodePorts, external addresses and hostPorts', async () => {
  const services = [
    { type: 'ClusterIP', ports: [{ port: 5432 }] },
    { type: 'LoadBalancer', healthCheckNodePort: 31_000, ports: [{ port: 443, nodePort: 30_443 }] },
    { type: 'NodePort', ports: [{ port: 53, protocol: 'UDP', nodePort: 30_053 }] },
    { externalIPs: ['10.0.0.100'], ports: [{ port: 80 }] },
    { type: 'ExternalName' },
  ]
  const pods = [{ containers: [{ ports: [{ containerPort: 8080 }, { hostPort: 25 }, { hostPort: 443 }] }] }]
  const get = async (_identity: unknown, path: string) => ({
    status: 200,
    body: JSON.stringify({ items: (path.includes('/services') ? services : pods).map((spec) => ({ spec })) }),
  })
  const { ports } = await inspectServedPorts({ kube: { get } })
  expect(ports.map(({ port, proto }) => `${port}/${proto}`).join(' ')).toBe(
    '443/tcp 30443/tcp 31000/tcp 30053/udp 80/tcp 25/tcp',
  )
})
