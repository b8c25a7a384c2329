// The other files in this folder are loaded on demand. Static imports between those files and the rest of the
// page must be type-only, in both directions. Otherwise the bundler moves code into the initial download.
import { useEffect, useState } from 'preact/hooks'

/** Loads a module once. Returns undefined while it is loading, and null if it can't be loaded. */
export const useModule = <T extends object>(load: () => Promise<T>): T | null | undefined => {
  const [module, setModule] = useState<T | null>()
  useEffect(() => void load().then(setModule, () => setModule(null)), [])
  return module
}
