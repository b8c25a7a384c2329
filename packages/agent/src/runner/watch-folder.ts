import { type FSWatcher, watch } from 'node:fs'

/** Kubernetes nodes often run out of inotify instances. The folder is then polled. */
const POLL_INTERVAL_MS = 250

export type FolderWatch = {
  /** Resolves once a file in the folder has changed since the last call, or after `maxMs`. */
  readonly next: (maxMs: number) => Promise<void>
  readonly close: () => void
}

export const watchFolder = (folder: string): FolderWatch => {
  let changed = Promise.withResolvers<void>()
  let watcher: FSWatcher | null = null
  const close = (): void => {
    watcher?.close()
    watcher = null
  }
  try {
    watcher = watch(folder, { persistent: false }, () => changed.resolve()).on('error', close)
  } catch {
    close()
  }
  const next = async (maxMs: number): Promise<void> => {
    const timer = setTimeout(changed.resolve, watcher === null ? Math.min(maxMs, POLL_INTERVAL_MS) : maxMs)
    await changed.promise
    clearTimeout(timer)
    changed = Promise.withResolvers()
  }
  return { next, close }
}
