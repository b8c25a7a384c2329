import { readFile } from 'node:fs/promises'
import { parsePageSizeKb } from '../../core/inventory/hardware.ts'
import { absolutePath } from '../../host/path.ts'
import type { CollectorContext } from '../collector.ts'

export const readPageSizeKb = async (): Promise<number | null> =>
  parsePageSizeKb(await readFile('/proc/self/auxv'))

const DMI_FIELDS = ['sys_vendor', 'product_name', 'chassis_asset_tag']

/**
 * The DMI values that identify clouds whose networks ignore ARP. Azure and Oracle Cloud are matched by their
 * asset tags, because nothing else distinguishes them from on-premises Hyper-V and QEMU.
 */
const CLOUDS: Readonly<Record<string, readonly string[]>> = {
  'Amazon EC2': ['Amazon EC2'],
  'Google Cloud': ['Google Compute Engine'],
  Azure: ['7783-7084-3265-9085-8269-3286-77'],
  DigitalOcean: ['DigitalOcean'],
  'Hetzner Cloud': ['Hetzner', 'vServer'],
  'Alibaba Cloud': ['Alibaba Cloud ECS'],
  'Oracle Cloud': ['OracleCloud.com'],
}

/** Returns the host's cloud provider if it is one that ignores ARP, and null otherwise. */
export const detectCloudProvider = async ({ host }: CollectorContext): Promise<string | null> => {
  const values = await Promise.all(
    DMI_FIELDS.map(async (field) =>
      (await host.files.text(absolutePath(`/sys/class/dmi/id/${field}`)))?.trim(),
    ),
  )
  return Object.entries(CLOUDS).find(([, signs]) => signs.every((sign) => values.includes(sign)))?.[0] ?? null
}
