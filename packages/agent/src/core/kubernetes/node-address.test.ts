import { expect, it } from 'vitest'
import { addressPatchOf } from './node-address.ts'

const addressesWith = (ip: string) => [
  { type: 'InternalIP', address: ip },
  { type: 'InternalIP', address: 'fd00::11' },
  { type: 'ExternalIP', address: '203.0.113.11' },
  { type: 'Hostname', address: 'one' },
]
const node = {
  metadata: { annotations: { 'k3s.io/internal-ip': '10.0.0.11,fd00::11' } },
  status: { addresses: addressesWith('10.0.0.11') },
}

it('replaces only the internal address that has changed, also where the cloud controller reads it', () =>
  expect(addressPatchOf(node, ['10.0.0.51', 'fd00::11'])).toEqual({
    metadata: { annotations: { 'k3s.io/internal-ip': '10.0.0.51,fd00::11' } },
    status: { addresses: addressesWith('10.0.0.51') },
  }))

it("leaves a Node alone that is current, or whose addresses aren't k3s's to set", () => {
  expect(addressPatchOf(node, ['10.0.0.11', 'fd00:0::11'])).toBeNull()
  expect(addressPatchOf(node, [])).toBeNull()
  expect(addressPatchOf({ ...node, metadata: { annotations: {} } }, ['10.0.0.51'])).toBeNull()
})
