import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** vitest's global set-up: a folder for what the labs of one run build once and share, removed afterwards. */
export const setup = (): (() => void) => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-lab-run-'))
  process.env['DROVER_LAB_RUN'] = folder
  return () => rmSync(folder, { recursive: true, force: true })
}
