import type { PortsResponse } from '@drover/protocol'
import { SAMPLE_CLUSTER } from '@drover/test/kit/cli/fixtures.ts'
import { describe, expect, it } from 'vitest'
import { renderPorts } from './ports.ts'

const opening: PortsResponse['openings'][number] = {
  on: 'servers',
  host: null,
  proto: 'tcp',
  ports: [2379, 2380],
  from: 'servers',
  for: 'etcd',
  hosts: 3,
  inForce: 2,
}
const ports: PortsResponse = {
  cluster: SAMPLE_CLUSTER.name,
  closed: true,
  admins: ['203.0.113.0/24'],
  outside: false,
  asked: null,
  openings: [
    opening,
    { ...opening, on: 'one', host: 'node-1', ports: ['8000-8100'], proto: 'udp', from: 'anyone', for: 'x' },
  ],
}

describe('renderPorts', () => {
  it('renderPorts lists the open ports and says that the others are closed', () =>
    expect(renderPorts(ports, 'table')).toMatchInlineSnapshot(`
      "ON       PORTS           FROM     FOR   IN FORCE   MEASURED
      servers  2379, 2380/tcp  servers  etcd  on 2 of 3  -
      node-1   8000-8100/udp   anyone   x     on 2 of 3  -

      Admins come from 203.0.113.0/24.
      All other ports are closed.
      "
    `))

  it('renderPorts says whether the --from address counts as an admin address or a node', () => {
    const asked = (is: ('anyone' | 'admins' | 'nodes')[]) =>
      renderPorts({ ...ports, outside: true, asked: { address: '203.0.113.7', is } }, 'table')
    expect(asked(['anyone'])).toContain('203.0.113.7 is neither an admin address nor a node.\n')
    expect(asked(['anyone', 'admins', 'nodes'])).toContain('203.0.113.7 is one of the admins and nodes.\n')
    expect(asked([])).toContain("only on the node network's interface")
  })

  it('renderPorts says so when the spec has no firewall', () =>
    expect(
      renderPorts({ ...ports, closed: false, openings: [{ ...opening, inForce: null }] }, 'table'),
    ).toMatch(/ -\n\nhome has no firewall in its spec/))

  it('renderPorts supports the json, yaml and name output formats', () => {
    expect(JSON.parse(renderPorts(ports, 'json'))).toEqual(ports)
    expect(renderPorts(ports, 'yaml')).toContain('cluster: home')
    expect(renderPorts(ports, 'name')).toBe('2379, 2380/tcp\n8000-8100/udp\n')
  })
})
