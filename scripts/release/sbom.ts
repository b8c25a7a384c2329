import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { BundledPrograms } from '../bundle/bundle.ts'
import {
  agentComponents,
  type Component,
  releaseComponents,
  uniqueComponents,
} from '../package/components.ts'
import type { Arch } from '../package/arches.ts'
import type { BuildPaths } from '../package/runtime.ts'
import { findSystemLibraries } from './system-libraries.ts'

export interface SbomOptions {
  readonly places: BuildPaths
  readonly version: string
  readonly arches: readonly Arch[]
  readonly programs: BundledPrograms
  readonly out: string
}

const cycloneDxOf = ({ name, version, license, purl, cpe }: Component) => ({
  'bom-ref': purl,
  type: name === 'node' ? 'platform' : 'library',
  name,
  version,
  licenses: [license.includes(' ') ? { expression: license } : { license: { id: license } }],
  purl,
  ...(cpe === undefined ? {} : { cpe }),
})

/** Derives the serial number from the content, as a version 8 UUID, so that builds are reproducible. */
const serialNumberOf = (content: object): string =>
  createHash('sha256')
    .update(JSON.stringify(content))
    .digest('hex')
    .replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, 'urn:uuid:$1-$2-8$3-8$4-$5')

/**
 * Writes the CycloneDX SBOM of a release, and returns its path. Its dependency graph says which components
 * are in the release folder, in the agent archives and in each image.
 */
export const writeSbom = async ({ places, version, arches, programs, out }: SbomOptions): Promise<string> => {
  const release = await releaseComponents(places.root, programs)
  const parts = [
    { name: 'drover-agent', type: 'application', contents: agentComponents(places.root, programs) },
    ...arches.map((arch) => ({
      name: `drover-coordinator-image-${arch}`,
      type: 'container',
      contents: [...release, ...findSystemLibraries(arch).map(({ component }) => component)],
    })),
  ]
  const own = (name: string, type: string) => ({ 'bom-ref': name, type, name, version })
  const refsOf = (components: readonly Component[]): readonly string[] => components.map(({ purl }) => purl)
  const content = {
    metadata: { component: { ...own('drover', 'application'), licenses: [{ license: { id: 'MIT' } }] } },
    components: [
      ...parts.map(({ name, type }) => own(name, type)),
      ...uniqueComponents([...release, ...parts.flatMap(({ contents }) => contents)]).map(cycloneDxOf),
    ],
    dependencies: [
      { ref: 'drover', dependsOn: [...parts.map(({ name }) => name), ...refsOf(release)] },
      ...parts.map(({ name, contents }) => ({ ref: name, dependsOn: refsOf(contents) })),
    ],
  }
  const head = {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    serialNumber: serialNumberOf(content),
    version: 1,
  }
  const file = join(out, `drover-${version}.cdx.json`)
  writeFileSync(file, `${JSON.stringify({ ...head, ...content }, null, 2)}\n`)
  return file
}
