import type { FileSource } from '../../../packages/agent/src/core/k3s/settings/startup.ts'

/** A host's files, from their texts by path. */
export const filesInMemory = (files: Readonly<Record<string, string>>): FileSource => ({
  text: async (path) => files[path] ?? '',
  list: async (folder) =>
    Object.keys(files)
      .flatMap((path) => (path.startsWith(`${folder}/`) ? [path.slice(folder.length + 1)] : []))
      .toSorted(),
})
