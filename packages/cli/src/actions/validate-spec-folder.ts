import { type FieldError, normalizePastedYaml } from '@drover/protocol'
import { formatNameList, pluralize } from '@drover/protocol/summary'
import { isScalar, isSeq, LineCounter, parseDocument } from 'yaml'
import type { OfflineCheckOptions } from '@drover/protocol/spec'
import { nullOnCliError } from '../cli-error.ts'
import { readSpec } from '../input/read-spec.ts'
import { findSpecs } from '../input/spec-folder.ts'
import type { Io } from '../io.ts'
import { sanitizeLine } from '../sanitize-text.ts'
import { type SpecValidation, validateSpecFile } from './validate-spec.ts'

/** With at least this many specs, the check is slow enough to print a progress message. */
const MANY_SPECS = 100

/** A name that only one spec of a folder may have, and where it is written. */
type Claim = Pick<FieldError, 'path' | 'line' | 'column'> & { readonly name: string }

const claimsIn = (
  text: string,
): { readonly cluster: Claim | undefined; readonly hosts: readonly Claim[] } => {
  const lineCounter = new LineCounter()
  const document = parseDocument(normalizePastedYaml(text), {
    lineCounter,
    uniqueKeys: false,
    logLevel: 'silent',
  })
  const claimsAt = (...path: readonly string[]): readonly Claim[] => {
    const node: unknown = document.getIn(path, true)
    return (isSeq(node) ? node.items : [node]).flatMap((item) => {
      if (!isScalar(item) || item.value === null) return []
      const { line, col: column } = lineCounter.linePos(item.range?.[0] ?? 0)
      return [{ name: item.source ?? '', path: path.join('.'), line, column }]
    })
  }
  return {
    cluster: claimsAt('cluster')[0],
    hosts: [...claimsAt('servers', 'names'), ...claimsAt('agents', 'names')],
  }
}

const errorAt = ({ name: _name, ...place }: Claim, reason: string): FieldError => ({
  ...place,
  reason,
  value: null,
  nearest: null,
})

/** Returns a function that checks each spec against those that it has already seen. */
const createConflictCheck = (): ((file: string, text: string) => readonly FieldError[]) => {
  const clusters = new Map<string, string>()
  const owners = new Map<string, string>()
  return (file, text) => {
    const { cluster, hosts } = claimsIn(text)
    const placeOf = ({ line }: Claim): string => `${file}:${String(line)}`
    const other = clusters.get(cluster?.name ?? '')
    if (cluster !== undefined && other !== undefined)
      return [errorAt(cluster, `${other} is a spec of cluster ${cluster.name} too: keep only one of them`)]
    if (cluster !== undefined) clusters.set(cluster.name, placeOf(cluster))
    const errors = hosts.flatMap((host) => {
      const owner = owners.get(host.name)
      return owner === undefined
        ? []
        : [errorAt(host, `${owner} names the host ${host.name} too: a host can be in only one cluster`)]
    })
    for (const host of hosts) owners.getOrInsert(host.name, placeOf(host))
    return errors
  }
}

/**
 * Checks each spec of a folder without a coordinator. Also checks that no two specs define the same cluster
 * or name the same host.
 */
export const validateSpecFolder = async (
  io: Io,
  folder: string,
  options: OfflineCheckOptions = {},
): Promise<readonly SpecValidation[]> => {
  const { specs, ignored, links } = findSpecs(folder)
  for (const link of links)
    io.err(
      `${sanitizeLine(`Ignored, because it is a link to another folder: ${link}. Name it with -f to use its specs`)}\n`,
    )
  if (ignored.length > 0)
    io.err(`${sanitizeLine(`Ignored, because they aren't specs: ${formatNameList(ignored)}`)}\n`)
  if (specs.length >= MANY_SPECS) io.err(`Checking ${pluralize(specs.length, 'spec')}\n`)
  const findConflicts = createConflictCheck()
  const results: SpecValidation[] = []
  for (const file of specs) {
    const result = await validateSpecFile(io, file, options)
    const { text = '' } = (await readSpec(io, file).catch(nullOnCliError)) ?? {}
    const errors = [...result.errors, ...(result.template === undefined ? findConflicts(file, text) : [])]
    results.push({ ...result, errors, valid: errors.length === 0 })
  }
  return results
}
