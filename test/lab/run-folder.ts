import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * Vitest global setup. Creates a temporary directory for build output that all labs of one test run share,
 * and removes it afterwards. A command that starts vitest several times creates it first.
 */
export const setup = (): (() => void) => {
  if (process.env['DROVER_LAB_RUN'] !== undefined) return () => undefined
  const folder = mkdtempSync(join(tmpdir(), 'drover-lab-run-'))
  process.env['DROVER_LAB_RUN'] = folder
  return () => rmSync(folder, { recursive: true, force: true })
}
