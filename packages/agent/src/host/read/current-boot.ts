import { DROVER_LAYOUT, DroverError } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../../core/parse/json.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

const KERNEL_BOOT_ID = absolutePath('/proc/sys/kernel/random/boot_id')
const BOOT_COUNT = absolutePath(`${DROVER_LAYOUT.state}/boot.json`)
const BOOT_MARKER = absolutePath('/run/drover/agent-state.json.boot')

const BootCountSchema = z.object({ bootId: z.string(), count: z.int() })

/**
 * Returns this boot as the coordinator knows it: the kernel's boot ID and the Drover agent's boot count. A
 * boot that `countBoot` hasn't recorded, as on a full disk, has the next count.
 */
export const readCurrentBoot = async ({ files }: Pick<HostReader, 'files'>): Promise<string> => {
  const bootId = (await files.text(KERNEL_BOOT_ID))?.trim() ?? ''
  if (bootId === '') throw new DroverError('step.tool', `${KERNEL_BOOT_ID} can't be read`)
  const last = parseJsonAs(BootCountSchema, (await files.text(BOOT_COUNT)) ?? '')
  const isCounted = last?.bootId === bootId && (await files.has(BOOT_MARKER))
  return `${bootId} ${String((last?.count ?? 0) + (isCounted ? 0 : 1))}`
}
