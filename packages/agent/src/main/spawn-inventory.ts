import { existsSync } from 'node:fs'
import process from 'node:process'
import * as z from 'zod'
import type { InventorySectionName } from '@drover/protocol'
import { parseJsonBytesAs, utf8 } from '@drover/protocol/node'
import { runProgram, toolPath } from '../host/real/exec.ts'
import type { InventoryOutput } from '../inventory/inventory-output.ts'
import { type ChildInvocation, childInvocation } from '../runner/child-process.ts'

const TIMEOUT_SECONDS = 60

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
  program: string,
): ((sections: readonly InventorySectionName[], fresh: boolean) => Promise<InventoryOutput>) => {
  const systemdRun =
    existsSync('/run/systemd/system') && process.geteuid?.() === 0 ? toolPath('systemd-run') : null
  return async (sections, fresh) => {
    const child = childInvocation(program, ['inventory', ...(fresh ? ['--fresh'] : []), ...sections])
    const result = await runProgram({
      ...commandOf(systemdRun, child),
      timeoutMs: (TIMEOUT_SECONDS + 5) * 1000,
    })
    const lines = result.stdout.trimEnd().split('\n')
    if (result.code !== 0 || lines.length !== 1) {
      throw new Error(
        `the inventory child ended with ${result.timedOut ? 'a timeout' : String(result.code)}: ${result.stderr.trim().slice(0, 400)}`,
      )
    }
    const read = parseJsonBytesAs(LineSchema, utf8(lines[0] ?? ''))
    if (!read.ok) throw new Error(`the inventory child returned something unexpected: ${read.reason}`)
    return read.value as InventoryOutput
  }
}

const commandOf = (
  systemdRun: string | null,
  { command, setenv }: ChildInvocation,
): { readonly file: string; readonly args: readonly string[] } => {
  if (systemdRun === null) return { file: command[0], args: command.slice(1) }
  const unit = [
    '--quiet',
    '--pipe',
    '--wait',
    '--collect',
    '--service-type=exec',
    `--property=RuntimeMaxSec=${String(TIMEOUT_SECONDS)}`,
    '--property=Nice=10',
  ]
  return {
    file: systemdRun,
    args: [...unit, setenv, '--description=Drover inventory', '--', ...command],
  }
}
