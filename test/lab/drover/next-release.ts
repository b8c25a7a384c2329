import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { BundledRelease } from '@drover/protocol/agent-update'
import { bundle as bundleProgram, type BundledPrograms } from '../../../scripts/bundle/bundle.ts'
import { buildAgentArchive } from '../../../scripts/package/agent-archive.ts'
import { nativeArch } from '../../../scripts/package/arches.ts'
import { nodeRuntimeFor } from '../../../scripts/package/runtime.ts'
import type { DroverLab } from './drover-lab.ts'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const places = { root, cache: join(root, 'node_modules/.cache/drover-package') }

/** `folder` has only `assets`, which is what the coordinator serves and the CLI compares. */
export type NextRelease = { readonly id: string; readonly folder: string; readonly release: BundledRelease }

/**
 * Returns a function that builds the Drover agent under another version. `onRun` is code that replaces its
 * `run` command, to make a release that passes `--version` and then misbehaves.
 */
export const createReleaseBuilder = async (
  work: string,
): Promise<(version: string, onRun?: string) => Promise<NextRelease>> => {
  const built = {
    agent: join(work, 'next-agent.cjs'),
    children: join(work, 'next-children.cjs'),
    coordinator: '',
    cli: '',
  }
  const packagesOf = (program: 'agent' | 'children') =>
    bundleProgram({ program, outFile: built[program], version: 'NEXT-VERSION' })
  const packages = {
    agent: await packagesOf('agent'),
    children: await packagesOf('children'),
    coordinator: [],
    cli: [],
  }
  return async (version, onRun) => {
    const folder = join(work, `release-${version}`)
    mkdirSync(join(folder, 'assets'), { recursive: true })
    const programs: BundledPrograms = {
      ...built,
      packages,
      agent: join(folder, 'agent.cjs'),
      children: join(folder, 'children.cjs'),
    }
    const sourceOf = (path: string): string => readFileSync(path, 'utf8').replaceAll('NEXT-VERSION', version)
    const misbehaviour = onRun === undefined ? '' : `if (process.argv[2] === 'run') { ${onRun}; return }\n`
    writeFileSync(programs.agent, misbehaviour + sourceOf(built.agent))
    writeFileSync(programs.children, sourceOf(built.children))
    const arch = nativeArch()
    const runtime = await nodeRuntimeFor(nativeArch(), places)
    const { bundle, bytes } = await buildAgentArchive({ arch, version, runtime, programs, places }, 'fast')
    if (bundle.release === undefined) throw new Error('a gzip archive lists its files')
    writeFileSync(join(folder, 'assets', bundle.file), bytes)
    writeFileSync(join(folder, 'assets/agent-bundles.json'), JSON.stringify([bundle]))
    cpSync(join(root, 'deploy/install.sh'), join(folder, 'assets/install.sh'))
    return { id: bundle.id, folder, release: bundle.release }
  }
}

/**
 * Restarts the lab's coordinator with another Drover agent, as its upgrade would. `between` runs while it is
 * down.
 */
export const offerRelease = async (
  lab: DroverLab,
  { folder }: NextRelease,
  between?: () => Promise<void>,
): Promise<void> => {
  await lab.killCoordinator()
  await between?.()
  process.env['DROVER_ASSETS'] = join(folder, 'assets')
  await lab.startCoordinator().finally(() => delete process.env['DROVER_ASSETS'])
}
