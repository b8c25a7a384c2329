import { expect, it } from 'vitest'
import { gpuDrivers, gpuPluginVendors, gpuVendors, type PciDevice } from './gpus.ts'

/** Parses a device in the form `CLASS VENDOR:DEVICE [DRIVER]`. */
const pci = (line: string): PciDevice => {
  const [kind = '', vendor = '', device = '', driver = null] = line.split(/[ :]/)
  return { class: `0x${kind}`, vendor: `0x${vendor}`, device: `0x${device}`, driver }
}

it.each([
  ['a workstation with two', ['030000 8086:5912', '030200 10de:2230'], ['nvidia', 'intel']],
  ["an AMD card, and a chipset's sound", ['030000 1002:744c', '040300 10de:0774'], ['amd']],
  ['an AMD Instinct', ['120000 1002:74a1'], ['amd']],
  ["Intel's NPU, and AMD's HDMI sound", ['120000 8086:7d1d', '040300 1002:ab30'], []],
  ["ASPEED's, Matrox's and ATI's consoles", ['030000 1a03:2000', '030000 102b:0536', '030000 1002:515e'], []],
  ['the displays of virtual machines', ['030000 1af4:1050', '030000 1234:1111'], []],
])('gpuVendors lists only the vendors of compute-capable GPUs (%s)', (_what, devices, vendors) =>
  expect(gpuVendors(devices.map(pci), '')).toEqual(vendors),
)

it("gpuVendors finds a Jetson's GPU in the device tree", () =>
  expect(gpuVendors([], 'nvidia,p3450-0000\0nvidia,jetson-nano\0nvidia,tegra210')).toEqual(['nvidia']))

it('gpuDrivers lists each driver of a vendor once, and none of other devices', () => {
  const cards = ['030200 10de:2230 nvidia', '030200 10de:2230 nvidia', '030200 10de:2230 vfio-pci']
  const others = ['040300 10de:1aef snd_hda_intel', '030000 1a03:2000 ast', '030000 8086:5912']
  expect(gpuDrivers([...others, ...cards].map(pci))).toEqual([
    { vendor: 'nvidia', driver: 'nvidia' },
    { vendor: 'nvidia', driver: 'vfio-pci' },
    { vendor: 'intel', driver: null },
  ])
})

it.each([
  [
    ['kubelet.sock', 'nvidia-gpu.sock', 'gpu.intel.com-i915.sock'],
    ['nvidia', 'intel'],
  ],
  [
    ['gpu.nvidia.com-reg.sock', 'amd.com_gpu'],
    ['nvidia', 'amd'],
  ],
  [['kubelet.sock', 'qat.intel.com-cy.sock', 'driver.longhorn.io-reg.sock'], []],
])('gpuPluginVendors finds the GPU plugins among the sockets %j', (sockets, vendors) =>
  expect(gpuPluginVendors(sockets)).toEqual(vendors),
)
