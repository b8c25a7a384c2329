import type { Finding } from '../../planner/plan.ts'
import { type ClusterSpec, ClusterSpecSchema } from '../../resources/cluster-spec.ts'
import type { FieldError } from '../../resources/problem.ts'
import { findPastedLines, normalizePastedYaml } from '../../text/normalize-pasted-text.ts'
import { expandChartFields } from '../charts/chart-fields.ts'
import { autoPatchWarningsOf } from '../checks/auto-patch.ts'
import { checkSpec } from '../checks/check-spec.ts'
import { formatValue, lineOfPath, locateIssues, type YamlSource } from '../errors/spec-error.ts'
import { cniWarningsOf } from '../checks/cni.ts'
import { fileWarningsOf } from '../checks/files.ts'
import { registryWarningsOf } from '../checks/registries.ts'
import { findSecrets, withoutGuessedSecret, withoutQuotedSecret } from './find-secrets.ts'
import { type NormalizedField, normalizeSpec } from '../normalize/normalize-spec.ts'
import { readYaml, type YamlReadResult } from './read-yaml.ts'
import type { FoundRelease, ReleaseChoice } from '../release/choose-release.ts'
import { versionAliasIn, type VersionAliasQuery, withK3sVersion } from '../release/version-alias.ts'
import { schemaErrors } from './schema-errors.ts'
import { inlineSpecFiles, type SpecFiles } from './inline-files.ts'
import { validateManifest } from '../manifests/manifest-summary.ts'
import { secretWarningsOf } from '../secrets/secret-reasons.ts'
import { compareK3sVersions, isNewerThanKnown, NEWEST_KNOWN_K3S_MINOR } from '../../k3s/version.ts'
import { createMessage } from '../../messages/format-message.ts'
import { optionWarningsOf } from '../checks/option-warnings.ts'
import { volumeBackupWarningsOf } from '../checks/volume-backups.ts'

/** Formats a value as one line of YAML. */
const toFlowYaml = (value: unknown): string => {
  if (Array.isArray(value)) return `[${value.map(toFlowYaml).join(', ')}]`
  if (typeof value !== 'object' || value === null) return String(value)
  const entries = Object.entries(value).map(([key, one]) => `${key}: ${toFlowYaml(one)}`)
  return entries.length === 0 ? '{}' : `{ ${entries.join(', ')} }`
}

const MAX_LENGTH = 100

const toShortYaml = (value: unknown): string => {
  const text = toFlowYaml(value)
  return text.length > MAX_LENGTH ? `${text.slice(0, MAX_LENGTH)}…` : text
}

/** Returns a plan note for each field that was normalized. */
const normalizationNotes = (source: YamlSource, fields: readonly NormalizedField[]): readonly Finding[] =>
  fields.map(({ path, typed, read }) => {
    const at = { line: lineOfPath(source, path), field: path.map(String).join('.') }
    const message =
      typed === null
        ? createMessage('spec.left-out', at)
        : createMessage('spec.read-as', { ...at, typed: toShortYaml(typed), read: toShortYaml(read) })
    return { level: 'note', said: message, on: [] }
  })

/**
 * The first k3s release that puts wildcard names such as `*.example.com` into its certificate (with
 * dynamiclistener 0.9.0).
 */
const WILDCARDS_FROM = 'v1.36.3+k3s1'

/** Returns warnings about a valid spec that the operator should see before approving it. */
const specWarningsOf = (spec: ClusterSpec): readonly Finding[] => {
  const { version } = spec.k3s
  const { tlsSans } = spec
  const wildcards =
    compareK3sVersions(version, WILDCARDS_FROM) < 0 ? tlsSans.filter((name) => name.startsWith('*')) : []
  return [
    ...(isNewerThanKnown(version)
      ? [createMessage('spec.version-newer', { version, known: NEWEST_KNOWN_K3S_MINOR })]
      : []),
    ...(wildcards.length > 0
      ? [createMessage('spec.wildcard', { version, names: wildcards.join(', '), from: WILDCARDS_FROM })]
      : []),
    ...optionWarningsOf(spec),
    ...autoPatchWarningsOf(spec),
    ...volumeBackupWarningsOf(spec),
  ].map((message) => ({ level: 'asks', said: message, on: [] }))
}

/**
 * The result of parsing a spec. If valid: the spec, notes on normalized fields, and its version alias, if
 * any. If not: all errors, each with line, column, value, reason and the closest valid key.
 */
export type ParsedSpec =
  | {
      readonly spec: ClusterSpec
      readonly faults: readonly []
      readonly notes: readonly Finding[]
      readonly versionWord: string | null
    }
  | {
      readonly spec: null
      readonly faults: readonly FieldError[]
      /**
       * Set if the spec uses a version alias that hasn't been resolved. The errors apply only if it stays
       * unresolved.
       */
      readonly asked?: VersionAliasQuery
    }

type NormalizedSpec = ReturnType<typeof normalizeSpec>

const invalidSpec = (faults: readonly FieldError[]): ParsedSpec => ({ spec: null, faults })

/** Makes an error name a manifest's file instead of quoting the content, which may have a secret. */
const withManifestName = ({ doc }: YamlSource, error: FieldError): FieldError => {
  const at = /^addons\.(\d+)\.manifest$/.exec(error.path)?.[1]
  const written = at === undefined ? null : formatValue(doc.getIn(['addons', Number(at), 'manifest']))
  return written === null ? error : { ...error, value: /[:#{\n]/.test(written) ? null : written }
}

const validate = (
  source: YamlSource,
  { value, understood }: NormalizedSpec,
  release: FoundRelease | null,
): ParsedSpec => {
  const parsed = ClusterSpecSchema.safeParse(value)
  if (!parsed.success) return invalidSpec(schemaErrors(source, parsed.error.issues))
  const faults = checkSpec(source, parsed.data).map((error) => withManifestName(source, error))
  return faults.length > 0
    ? invalidSpec(faults)
    : {
        spec: parsed.data,
        faults: [],
        notes: [
          ...(release === null ? [] : [release.note]),
          ...normalizationNotes(source, understood),
          ...specWarningsOf(parsed.data),
          ...cniWarningsOf(parsed.data),
          ...fileWarningsOf(parsed.data),
          ...registryWarningsOf(parsed.data),
        ],
        versionWord: release?.word ?? null,
      }
}

const VERSION = ['k3s', 'version']
/** If no release was found, the rest of the spec is validated against this version. */
const PLACEHOLDER_VERSION = `${NEWEST_KNOWN_K3S_MINOR}.0+k3s1`

/** Validates a spec, replacing a version alias with the chosen release. */
const validateWithRelease = (
  source: YamlSource,
  normalized: NormalizedSpec,
  release: ReleaseChoice | null,
): ParsedSpec => {
  const asked = versionAliasIn(normalized.value)
  if (asked === null) return validate(source, normalized, null)
  if (release === null) return { spec: null, faults: validate(source, normalized, null).faults, asked }
  if (release.version !== null)
    return validate(
      source,
      { ...normalized, value: withK3sVersion(normalized.value, release.version) },
      release,
    )
  const [versionError] = locateIssues(source, [{ path: VERSION, value: asked.typed, reason: release.reason }])
  const others = validate(
    source,
    { ...normalized, value: withK3sVersion(normalized.value, PLACEHOLDER_VERSION) },
    null,
  ).faults
  return invalidSpec([...(versionError === undefined ? [] : [versionError]), ...others])
}

const asWritten = ({ doc }: YamlSource): NormalizedSpec => ({
  value: doc.toJS({ maxAliasCount: 0 }),
  understood: [],
})

const withFileContents = (normalized: NormalizedSpec, files: SpecFiles): NormalizedSpec => ({
  ...normalized,
  value: inlineSpecFiles(normalized.value, files),
})

const read = (
  { source, faults, text }: YamlReadResult & { readonly text: string },
  valueOf: (source: YamlSource) => NormalizedSpec,
  { release, files }: { readonly release: ReleaseChoice | null; readonly files: SpecFiles },
): ParsedSpec => {
  if (faults.length > 0) return invalidSpec(faults.map((error) => withoutQuotedSecret(text, error)))
  const unreadable = expandChartFields(source.doc, files)
  if (unreadable.length > 0) return invalidSpec(locateIssues(source, unreadable))
  const normalized = withFileContents(valueOf(source), files)
  const { errors, guesses } = findSecrets(source, text, { value: normalized.value, files })
  if (errors.length > 0) return invalidSpec(errors)
  const parsed = validateWithRelease(source, normalized, release)
  if (parsed.spec === null)
    return { ...parsed, faults: parsed.faults.map((error) => withoutGuessedSecret(guesses, error)) }
  const inManifests = (parsed.spec.addons ?? []).flatMap(({ manifest }) =>
    manifest === undefined ? [] : validateManifest(manifest).secretGuesses,
  )
  return {
    ...parsed,
    notes: [...parsed.notes, ...secretWarningsOf([...guesses, ...inManifests], text, files)],
  }
}

const MAX_PASTE_NOTES = 5

/** Adds a note for each of the first few lines that look pasted, so that none is changed or kept unnoticed. */
const withPasteNotes = (
  parsed: ParsedSpec,
  code: 'spec.paste-repaired' | 'spec.paste-kept',
  lines: readonly { readonly line: number }[],
): ParsedSpec => {
  if (parsed.spec === null) return parsed
  const notes = lines
    .slice(0, MAX_PASTE_NOTES)
    .map(({ line }): Finding => ({ level: 'note', said: createMessage(code, { line }), on: [] }))
  return { ...parsed, notes: [...parsed.notes, ...notes] }
}

/**
 * Parses and validates a spec, and never throws. A spec that isn't valid as written is normalized and
 * validated again. `release` resolves its version alias, and `files` has the contents of the files it names.
 */
export const parseSpec = (
  text: string,
  release: ReleaseChoice | null = null,
  files: SpecFiles = {},
): ParsedSpec => {
  const written = readYaml(text)
  const parsed = written.isAmbiguous
    ? invalidSpec([])
    : read({ ...written, text }, asWritten, { release, files })
  if (parsed.spec !== null) {
    const kept = findPastedLines(text).filter((line) => /\P{ASCII}/u.test(line.text))
    return withPasteNotes(parsed, 'spec.paste-kept', kept)
  }
  const plain = normalizePastedYaml(text)
  const yaml = plain === text ? written : readYaml(plain)
  const repaired = read({ ...yaml, text: plain }, normalizeSpec, { release, files })
  // Repairing a line that wasn't YAML at all, such as a wildcard without quotes, changes no value.
  const changed = findPastedLines(text).filter(({ line }) => !written.faults.some((one) => one.line === line))
  return withPasteNotes(repaired, 'spec.paste-repaired', changed)
}
