import { join } from 'node:path'
import type { CollectorContext } from '../collector.ts'
import { readText } from '../read-text.ts'

const NAMES = ['config.toml.tmpl', 'config-v3.toml.tmpl']
/** Matches a path inside the folder that one specific k3s release unpacked into. */
const RELEASE_PATH_PATTERN = /\/data\/[0-9a-f]{64}\//

/**
 * Lists containerd config templates that hard-code one k3s release's folder, because they were copied from
 * generated config. After an upgrade they point at the old release.
 */
export const findReleasePinnedTemplates = async ({ data }: CollectorContext): Promise<string[]> => {
  const paths = NAMES.map((name) => join(data, 'agent/etc/containerd', name))
  const texts = await Promise.all(paths.map((path) => readText(path)))
  return paths.filter((_, at) => RELEASE_PATH_PATTERN.test(texts[at] ?? ''))
}
