import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import * as z from 'zod'
import { writeFileDurably } from '@drover/protocol/node'
import { restartedCounterValue } from '../../runner/journal-head.ts'
import { isQuarantined, readJsonFile, readOrQuarantine } from './state-file.ts'

const BootSchema = z.strictObject({ bootId: z.string().max(64), count: z.int().min(1) })
/**
 * The kernel's boot id and the number of boots this agent has seen. A decreasing count reveals a host that
 * was rolled back.
 */
export type BootInfo = z.infer<typeof BootSchema>

/** Paths of the boot counter file, a file on tmpfs that marks this boot as counted, and the kernel's boot id. */
export type BootPaths = { readonly count: string; readonly marker: string; readonly kernel?: string }

/**
 * Returns the boot count, incrementing it once per boot. A boot is new if the kernel's boot id changed or a
 * marker file on tmpfs is gone. The marker is for containers, which keep the boot id when they restart.
 */
export const countBoot = (paths: BootPaths, log: (line: string) => void = () => undefined): BootInfo => {
  const bootId = readFileSync(paths.kernel ?? '/proc/sys/kernel/random/boot_id', 'utf8').trim()
  const last = readLast(paths.count, log)
  if (last?.bootId === bootId && existsSync(paths.marker)) return last
  const boot = { bootId, count: (last?.count ?? 0) + 1 }
  saveBootCount(paths, boot)
  return boot
}

/**
 * Ignores write errors, because a full disk must not take the agent offline. The next process then computes
 * the same count.
 */
const saveBootCount = (paths: BootPaths, boot: BootInfo): void => {
  try {
    writeFileDurably(paths.count, `${JSON.stringify(boot)}\n`, 0o600)
    mkdirSync(dirname(paths.marker), { recursive: true, mode: 0o755 })
    writeFileSync(paths.marker, '')
  } catch {
    // This boot isn't marked as counted, so the agent's next start tries the write again.
  }
}

const readLast = (path: string, log: (line: string) => void): BootInfo | null => {
  const read = (): BootInfo => readJsonFile(path, BootSchema, { maxBytes: 1_024, secret: false })
  const last = readOrQuarantine(path, read, { log, instead: 'boots are counted from the time on' })
  return last === null && isQuarantined(path) ? { bootId: '', count: restartedCounterValue() } : last
}
