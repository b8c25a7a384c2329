import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

interface Source {
  readonly types: string[]
  readonly uris: string[]
  readonly suites: string[]
}

/** Debian releases that every full mirror carries. */
const RELEASES = ['bookworm', 'trixie']

/**
 * Returns the Debian mirror that this machine's apt uses for `suite`, falling back to the mirror of another
 * release. `DROVER_DEBIAN_MIRROR` overrides it.
 */
export function findAptMirror(suite: string, etcApt = '/etc/apt'): string | undefined {
  const named = process.env['DROVER_DEBIAN_MIRROR']
  if (named !== undefined && named !== '') return named
  const sources = aptSources(etcApt).filter(({ types }) => types.includes('deb'))
  return [suite, ...RELEASES]
    .flatMap((release) => sources.filter(({ suites }) => suites.includes(release)))
    .flatMap(({ uris }) => uris)
    .find((uri) => /^(https?|file):/.test(uri))
}

/** Like {@link findAptMirror}, but throws if there is none. */
export function aptMirror(suite: string, etcApt = '/etc/apt'): string {
  const found = findAptMirror(suite, etcApt)
  if (found === undefined) {
    throw new Error(
      `no apt source of this machine is a Debian mirror: set DROVER_DEBIAN_MIRROR to a Debian mirror`,
    )
  }
  return found
}

function aptSources(etcApt: string): Source[] {
  const folder = join(etcApt, 'sources.list.d')
  const listed = existsSync(folder)
    ? readdirSync(folder)
        .sort()
        .map((name) => join(folder, name))
    : []
  return [join(etcApt, 'sources.list'), ...listed].filter((path) => existsSync(path)).flatMap(readSources)
}

function readSources(path: string): Source[] {
  const lines = readFileSync(path, 'utf8')
    .split('\n')
    .filter((line) => !line.trimStart().startsWith('#'))
  if (path.endsWith('.list')) return lines.flatMap(oneLineSource)
  if (path.endsWith('.sources'))
    return lines
      .join('\n')
      .split(/\n\s*\n/)
      .flatMap(stanzaSource)
  return []
}

// Parses `deb [options] URI SUITE COMPONENT…`. See sources.list(5).
function oneLineSource(line: string): Source[] {
  const [type, uri, suite] = line
    .replaceAll(/\[[^\]]*\]/g, ' ')
    .trim()
    .split(/\s+/)
  return type !== undefined && uri !== undefined && suite !== undefined
    ? [{ types: [type], uris: [uri], suites: [suite] }]
    : []
}

// Parses a deb822 stanza (`Types:`, `URIs:`, `Suites:`). Continuation lines start with a space.
function stanzaSource(stanza: string): Source[] {
  const fields = new Map<string, string[]>()
  for (const line of stanza.replaceAll(/\n[ \t]+/g, ' ').split('\n')) {
    const [, key, value] = /^([A-Za-z-]+):(.*)$/.exec(line) ?? []
    if (key !== undefined && value !== undefined) fields.set(key.toLowerCase(), value.trim().split(/\s+/))
  }
  if (fields.get('enabled')?.[0] === 'no') return []
  const of = (key: string): string[] => fields.get(key) ?? []
  return [{ types: of('types'), uris: of('uris'), suites: of('suites') }]
}
