import { createCollectorTools } from '@drover/test/kit/fake-host/collector-tools.ts'
import { expect, it } from 'vitest'
import { detectCloudProvider } from './hardware.ts'

it.each([
  ['Hetzner', 'vServer', 'Hetzner Cloud'],
  ['Hetzner', 'AX41', null],
  ['Google', 'Google Compute Engine', 'Google Cloud'],
  ['Google', 'Teemo', null],
  ['Microsoft Corporation', 'Virtual Machine', null],
])('maps the DMI vendor %s and product %s to the cloud %s', async (vendor, product, cloud) => {
  const files = {
    '/sys/class/dmi/id/sys_vendor': `${vendor}\n`,
    '/sys/class/dmi/id/product_name': `${product}\n`,
  }
  expect(await detectCloudProvider(await createCollectorTools(files))).toBe(cloud)
})

it('recognizes Oracle Cloud by its asset tag', async () => {
  const files = {
    '/sys/class/dmi/id/sys_vendor': 'QEMU\n',
    '/sys/class/dmi/id/chassis_asset_tag': 'OracleCloud.com\n',
  }
  expect(await detectCloudProvider(await createCollectorTools(files))).toBe('Oracle Cloud')
})
