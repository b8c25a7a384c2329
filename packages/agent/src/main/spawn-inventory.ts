import { existsSync } from 'node:fs'
import process from 'node:process'
import * as z from 'zod'
import { type InventorySectionName, TIME_LIMITS_MS } from '@drover/protocol'
import { parseJsonBytesAs, utf8 } from '@drover/protocol/node'
import { YIELD_TO_K3S } from '../core/linux/unit-properties.ts'
import { runProgram } from '../host/real/exec.ts'
import type { UnitsWriter } from '../host/units.ts'
import type { InventoryOutput } from '../inventory/collect.ts'
import { childInvocation } from '../runner/launcher.ts'

const TIMEOUT_SECONDS = TIME_LIMITS_MS.program / 1000

/**
 * Deliberately loose. The child and the coordinator both validate each section, so loading the section
 * schemas here would only cost memory.
 */
const LineSchema = z.strictObject({ sections: z.looseObject({}), failed: z.record(z.string(), z.string()) })

/**
 * Collects the inventory in a short-lived child process (`program`), which frees its memory on exit and can
 * hang without blocking the agent. Under systemd it runs as its own unit, so that the agent's sandbox doesn't
 * hide devices, modules or socket owners. Throws if the child fails or prints anything but one line of strict
 * JSON.
 */
export const createInventoryCollector = (
  units: Pick<UnitsWriter, 'run'>,
  program: string,
): ((sections: readonly InventorySectionName[], fresh: boolean) => Promise<InventoryOutput>) => {
  const canStartUnits = existsSync('/run/systemd/system') && process.geteuid?.() === 0
  return async (sections, fresh) => {
    const child = childInvocation(program, ['inventory', ...(fresh ? ['--fresh'] : []), ...sections])
    const [file, ...args] = child.command
    const result = await (canStartUnits
      ? units
          .run({
            ...child,
            title: 'inventory',
            limitSeconds: TIMEOUT_SECONDS,
            properties: ['Nice=10', YIELD_TO_K3S],
          })
          .catch((error: unknown) => ({ code: null, stdout: '', stderr: String(error) }))
      : runProgram({ file, args, timeoutMs: TIMEOUT_SECONDS * 1000 }))
    const lines = result.stdout.trimEnd().split('\n')
    if (result.code !== 0 || lines.length !== 1) {
      const exit = result.code === null ? '' : ` with exit code ${String(result.code)}`
      // Keep the error on one line, because `drover up` greps the journal for the first words of the message.
      const cause = result.stderr.trim().replaceAll(/\s+/g, ' ').slice(0, 400)
      throw new Error(`the inventory failed${exit}: ${cause}`)
    }
    const read = parseJsonBytesAs(LineSchema, utf8(lines[0] ?? ''))
    if (!read.ok) throw new Error(`the inventory child returned something unexpected: ${read.reason}`)
    return read.value as InventoryOutput
  }
}
