import { spawn } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { dataDirAt, initDataDir } from '../../../packages/coordinator/src/system/data-dir.ts'
import { runClusterLifecycle } from './cluster-lifecycle.ts'

const child = fileURLToPath(new URL('./crash-child.ts', import.meta.url))

/** Creates a data directory with keys and settings that no coordinator has used yet. */
export const createDataDirTemplate = async (): Promise<string> => {
  const root = mkdtempSync(join(tmpdir(), 'drover-crash-'))
  await initDataDir(dataDirAt(root), {
    version: 1,
    listen: { host: '127.0.0.1', port: 8443 },
    advertise: ['https://10.0.0.1:8443'],
  })
  return root
}

/**
 * Runs the cluster lifecycle uninterrupted. Returns the number of crash points and the steps that the hosts
 * executed.
 */
export const runWithoutCrash = async (
  template: string,
): Promise<{ readonly moments: number; readonly ledger: string[] }> => {
  const root = copyOf(template)
  let moments = 0
  const ledger = await runClusterLifecycle(root, () => {
    moments += 1
  })
  rmSync(root, { recursive: true, force: true })
  return { moments, ledger }
}

/**
 * Kills a coordinator with SIGKILL at a crash point and lets a new one finish the cluster lifecycle. Returns
 * the signal and the steps that the hosts executed.
 */
export const crashAndResume = async (
  template: string,
  crashPoint: number,
): Promise<{ readonly signal: string | null; readonly ledger: string[] }> => {
  const root = copyOf(template)
  const signal = await new Promise<string | null>((resolve, reject) => {
    const process_ = spawn(process.execPath, [child, root, String(crashPoint)], {
      stdio: ['ignore', 'inherit', 'inherit'],
    })
    process_.on('error', reject)
    process_.on('exit', (_code, killed) => resolve(killed))
  })
  const ledger = await runClusterLifecycle(root)
  rmSync(root, { recursive: true, force: true })
  return { signal, ledger }
}

const copyOf = (template: string): string => {
  const root = mkdtempSync(join(tmpdir(), 'drover-crash-'))
  cpSync(template, root, { recursive: true, preserveTimestamps: true })
  return root
}
