import { mkdirSync, writeFileSync } from 'node:fs'
import type { HostWriter } from '@drover/agent'

const FILE = { type: 'file', path: '/volume/rows', size: 4 }
const OUTPUT: Readonly<Record<string, object>> = {
  ls: FILE,
  backup: {
    message_type: 'summary',
    snapshot_id: 'c'.repeat(64),
    total_bytes_processed: 4,
    data_added_packed: 4,
  },
}

/** Simulates restic with a repository whose snapshots all hold one file. */
export const runSimRestic = (
  root: string,
  { args: [verb = ''], folder, to }: Parameters<HostWriter['restic']['run']>[0],
): void => {
  if (typeof to === 'function') to(JSON.stringify(OUTPUT[verb] ?? {}))
  if (verb !== 'restore' || folder === undefined) return
  mkdirSync(`${root}${folder.path}/volume`, { recursive: true })
  writeFileSync(`${root}${folder.path}${FILE.path}`, 'rows')
}
