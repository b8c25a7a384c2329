import type { FileSource } from '../../../packages/agent/src/core/k3s/settings/startup.ts'

/** Builds an in-memory `FileSource` from a map of paths to contents. */
export const filesInMemory = (files: Readonly<Record<string, string>>): FileSource => ({
  text: async (path) => files[path] ?? '',
  list: async (folder) =>
    Object.keys(files)
      .flatMap((path) => (path.startsWith(`${folder}/`) ? [path.slice(folder.length + 1)] : []))
      .toSorted(),
})
