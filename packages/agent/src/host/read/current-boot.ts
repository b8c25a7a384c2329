import { DROVER_LAYOUT } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../../core/json.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

const KERNEL_BOOT_ID = absolutePath('/proc/sys/kernel/random/boot_id')
const BOOT_COUNT = absolutePath(`${DROVER_LAYOUT.state}/boot.json`)
const BOOT_MARKER = absolutePath('/run/drover/agent-state.json.boot')

const BootCountSchema = z.object({ bootId: z.string(), count: z.int() })

/**
 * Returns this boot as the Drover agent reports it: a boot ID and its boot count. The agent's record takes
 * precedence, because in a container the agent's sandbox sees a different boot ID than a step does. A boot
 * that `countBoot` hasn't recorded, as on a full disk, gets the next count.
 */
export const readCurrentBoot = async ({ files }: Pick<HostReader, 'files'>): Promise<string> => {
  const isCounted = await files.has(BOOT_MARKER)
  const last = parseJsonAs(BootCountSchema, (await files.text(BOOT_COUNT)) ?? '')
  if (isCounted && last !== null) return `${last.bootId} ${String(last.count)}`
  const bootId = (await files.text(KERNEL_BOOT_ID)) ?? ''
  return `${bootId.trim()} ${String((last?.count ?? 0) + 1)}`
}
