import { existsSync, readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundleAll } from '../../../scripts/bundle/bundle.ts'
import { makePackages } from '../../../scripts/package/make-packages.ts'
import { type Arch, nativeArch } from '../../../scripts/package/arches.ts'
import { withFileLock } from '../file-lock.ts'

const root = fileURLToPath(new URL('../../..', import.meta.url))

/**
 * Returns the release directory, which is built from source once for all labs of a test run (see
 * `run-folder.ts`). Outside a test run, it is built into `out`. `otherArch` adds Drover agents for a guest of
 * that architecture.
 */
export const ensureSharedReleaseBuild = async (
  out: string,
  log?: (line: string) => void,
  otherArch?: Arch,
): Promise<string> => {
  if (otherArch !== undefined) return buildRelease(out, log, [...new Set([nativeArch(), otherArch])])
  const run = process.env['DROVER_LAB_RUN']
  if (run === undefined) return buildRelease(out, log)
  const folder = join(run, 'release')
  await withFileLock(`${folder}.lock`, async () => {
    if (!existsSync(folder)) renameSync(await buildRelease(join(run, 'build'), log), folder)
  })
  return folder
}

const buildRelease = async (
  out: string,
  log?: (line: string) => void,
  arches = [nativeArch()],
): Promise<string> => {
  log?.('building coordinator, CLI and agent from the sources')
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }
  const programs = await bundleAll(out, version)
  const places = { root, cache: join(root, 'node_modules/.cache/drover-package') }
  await makePackages({
    places,
    out,
    version,
    arches,
    fast: true,
    programs,
    say: () => undefined,
  })
  return join(out, `release-linux-${nativeArch()}`)
}
