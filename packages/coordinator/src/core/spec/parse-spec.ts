import { type ClusterSpec, ClusterSpecSchema, type Fault, type Finding, plainText } from '@drover/protocol'
import { checkSpec } from './check-spec.ts'
import { faultsAt, type Source } from './fault.ts'
import { findCaveats } from './find-caveats.ts'
import { findSecrets } from './find-secrets.ts'
import { readAsMeant } from './meant/read-as-meant.ts'
import { understoodFindings } from './meant/understood-findings.ts'
import { NEWEST_KNOWN } from './options.ts'
import { readYaml, type ReadYaml } from './read-yaml.ts'
import type { FoundRelease, Release } from './release/choose-release.ts'
import { type ReleaseAsked, releaseAskedIn, withVersion } from './release/release-asked.ts'
import { schemaFaults } from './schema-faults.ts'
import { type SpecFiles, withFiles } from './with-files.ts'

/**
 * A valid cluster spec, with notes on normalized fields and its version alias, if any. Or all errors in its
 * text, each with line, column, value, reason and the closest valid key.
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
      readonly faults: readonly Fault[]
      /**
       * Set if the spec uses a version alias that hasn't been resolved. The errors apply only if it stays
       * unresolved.
       */
      readonly asked?: ReleaseAsked
    }

type Meant = ReturnType<typeof readAsMeant>

const refused = (faults: readonly Fault[]): ParsedSpec => ({ spec: null, faults })

const judge = (source: Source, { value, understood }: Meant, release: FoundRelease | null): ParsedSpec => {
  const parsed = ClusterSpecSchema.safeParse(value)
  if (!parsed.success) return refused(schemaFaults(source, parsed.error.issues))
  const faults = checkSpec(source, parsed.data)
  return faults.length > 0
    ? refused(faults)
    : {
        spec: parsed.data,
        faults: [],
        notes: [
          ...(release === null ? [] : [release.note]),
          ...understoodFindings(source, understood),
          ...findCaveats(parsed.data),
        ],
        versionWord: release?.word ?? null,
      }
}

const VERSION = ['k3s', 'version']
/** If no release was found, the rest of the spec is validated against this version. */
const STAND_IN = `${NEWEST_KNOWN}.0+k3s1`

/** Validates a spec, replacing a version alias with the chosen release. */
const judgeRelease = (source: Source, meant: Meant, release: Release | null): ParsedSpec => {
  const asked = releaseAskedIn(meant.value)
  if (asked === null) return judge(source, meant, null)
  if (release === null) return { spec: null, faults: judge(source, meant, null).faults, asked }
  if (release.version !== null)
    return judge(source, { ...meant, value: withVersion(meant.value, release.version) }, release)
  const [unnamed] = faultsAt(source, [{ path: VERSION, value: asked.typed, reason: release.reason }])
  const others = judge(source, { ...meant, value: withVersion(meant.value, STAND_IN) }, null).faults
  return refused([...(unnamed === undefined ? [] : [unnamed]), ...others])
}

const asWritten = ({ doc }: Source): Meant => ({ value: doc.toJS({ maxAliasCount: 0 }), understood: [] })

const whole = (meant: Meant, files: SpecFiles): Meant => ({ ...meant, value: withFiles(meant.value, files) })

const read = (
  { source, faults }: ReadYaml,
  valueOf: (source: Source) => Meant,
  release: Release | null,
): ParsedSpec => {
  if (faults.length > 0) return refused(faults)
  const secrets = findSecrets(source)
  return secrets.length > 0 ? refused(secrets) : judgeRelease(source, valueOf(source), release)
}

/**
 * Parses and validates a spec, and never throws. A spec that isn't valid as written is normalized and
 * validated again. `release` resolves its version alias, and `files` has the contents of the files it names.
 */
export const parseSpec = (
  text: string,
  release: Release | null = null,
  files: SpecFiles = {},
): ParsedSpec => {
  const written = readYaml(text)
  const parsed = written.isAmbiguous
    ? refused([])
    : read(written, (source) => whole(asWritten(source), files), release)
  if (parsed.spec !== null) return parsed
  const plain = plainText(text)
  return read(
    plain === text ? written : readYaml(plain),
    (source) => whole(readAsMeant(source), files),
    release,
  )
}
