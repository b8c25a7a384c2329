import { decodeText } from '@drover/protocol/node'
import { describe, expect, it } from 'vitest'
import { parseDocument, visit } from 'yaml'
import { type ParsedSpec, parseSpec } from '@drover/protocol/spec'
import { globRepoFiles, readPage } from './pages.ts'

type Transform = (text: string) => string

const eachLine =
  (change: (line: string) => string): Transform =>
  (text) =>
    text.split('\n').map(change).join('\n')

/** Re-serializes a YAML document after applying `change`. */
const reformat = (
  text: string,
  change: (doc: ReturnType<typeof parseDocument>) => void,
  indent = 2,
): string => {
  const doc = parseDocument(text)
  change(doc)
  return doc.toString({ indent, lineWidth: 0 })
}

const quoted =
  (type: 'QUOTE_DOUBLE' | 'QUOTE_SINGLE'): Transform =>
  (text) =>
    reformat(text, (doc) => {
      visit(doc, {
        Scalar: (key, node) => {
          if (key !== 'key') Object.assign(node, { type, value: String(node.value) })
        },
      })
    })

const flow =
  (isFlow: boolean): Transform =>
  (text) =>
    reformat(text, (doc) => {
      visit(doc, { Collection: (_key, node) => void (node.flow = isFlow && node !== doc.contents) })
    })

const reverseKeys: Transform = (text) =>
  reformat(text, (doc) => {
    visit(doc, { Map: (_key, map) => void map.items.reverse() })
  })

const indent = (line: string, by: string): string => line.replace(/^ +/, (spaces) => by.repeat(spaces.length))

/** Encodings and layouts that don't change a spec's meaning. */
const EQUIVALENT_FORMATS: Readonly<Record<string, Transform>> = {
  'UTF-8 with a byte order mark': (text) => `\uFEFF${text}`,
  'line ends of Windows': (text) => text.replaceAll('\n', '\r\n'),
  'line ends of an old Mac': (text) => text.replaceAll('\n', '\r'),
  'no end of the last line': (text) => text.trimEnd(),
  'empty lines at the end': (text) => `${text}\n\n  \n`,
  'spaces at the ends of lines': eachLine((line) => `${line}   `),
  'tabs after values': eachLine((line) => `${line}\t`),
  'tabs before comments': (text) => text.replaceAll(/ +#/g, '\t#'),
  'indentation by 4': (text) => reformat(text, () => undefined, 4),
  'indentation by tabs': (text) => flow(true)(text).replaceAll(/^ +/gm, '\t'),
  'indentation by spaces that do not break': eachLine((line) => indent(line, '\u00A0')),
  'only such spaces': (text) => text.replaceAll(' ', '\u00A0'),
  'zero-width spaces after colons and at the start': (text) =>
    `\u200B${text.replaceAll(': ', ':\u200B \u200B')}`,
  'values in double quotes': quoted('QUOTE_DOUBLE'),
  'values in single quotes': quoted('QUOTE_SINGLE'),
  'values in curly quotes': (text) => quoted('QUOTE_DOUBLE')(text).replaceAll(/"([^"]*)"/g, '“$1”'),
  'flow style': flow(true),
  'block style': flow(false),
  'keys in another order': reverseKeys,
  'a comment after each line': eachLine((line) =>
    line.includes('#') ? line : `${line} # it's "so", [they say`,
  ),
  'no comments': eachLine((line) => line.replace(/(?:^| )\s*#.*$/, '')),
  'document markers': (text) => `%YAML 1.2\n---\n${text}...\n`,
  'a marker at the end': (text) => `---\n${text}---\n`,
  'the fence of a chat': (text) => `\`\`\`yaml\n${text}\`\`\`\n`,
  'everything indented': eachLine((line) => `    ${line}`),
  JSON: (text) => JSON.stringify(parseDocument(text).toJS()),
}

/** Ambiguous or forbidden variants. Each must produce exactly one error, with a line number. */
const REJECTED_FORMATS: Readonly<Record<string, readonly [Transform, RegExp]>> = {
  'an anchor and its alias': [
    (text) => `${text.replace('agents:\n', 'agents: &w\n')}serverOptions: *w\n`,
    /anchors and aliases aren't allowed/,
  ],
  'a Cyrillic letter': [
    (text) => text.replace('cluster:', 'сluster:'),
    /has a Cyrillic с, which only looks like c: type cluster$/,
  ],
  'a tab among spaces': [
    (text) => text.replace('\n  version', '\n\tversion').replace('servers:\n', 'servers:\n  spread: a\n'),
    /tab: use spaces/,
  ],
  'a lost colon': [(text) => text.replace('version: ', 'version '), /type version: v1\.36\.2\+k3s1$/],
  'a lost space': [(text) => text.replace('version: ', 'version:'), /type version: v1\.36\.2\+k3s1$/],
  'lost indentation': [
    (text) => text.replace('  version', 'version'),
    /belongs to k3s: indent this line|doesn't fit the ones above/,
  ],
  'a lost quote': [
    (text) => text.replace('v1.36.2+k3s1', '"v1.36.2+k3s1'),
    /a quote opens here and isn't closed/,
  ],
  'a lost bracket': [(text) => text.replace(/\[([a-z][^\]\n]*)\]/, '{$1'), /bracket/],
  'the file twice': [(text) => `${text}---\n${text}`, /a second document starts here/],
  'a line twice': [(text) => text.replace(/^cluster.*\n/m, '$&$&'), /this key is used twice/],
}

const outcome = (saved: string): ParsedSpec => parseSpec(decodeText(Buffer.from(saved), 'the spec'))

/** Terms that appear only in raw errors from the YAML and schema libraries. */
const LIBRARY_JARGON =
  /expected|received|Invalid|[Ii]mplicit|[Ff]low|scalar|mapping|sequence|Too (?:small|big)|Unexpected|undefined|regex|pattern/

/** Returns a deterministic generator of random integers below `sides`. */
const seededRandom = (seed: number): ((sides: number) => number) => {
  let state = seed
  return (sides) => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0
    return Math.floor((state / 2 ** 32) * sides)
  }
}

describe.each(globRepoFiles('deploy/examples/*.yaml'))('example spec %s', (path) => {
  const { text } = readPage(path)
  const { spec } = parseSpec(text)

  it.each(Object.entries(EQUIVALENT_FORMATS))(
    'an example spec parses to the same result when saved with %s',
    (_way, save) => {
      const saved = outcome(save(text))
      expect(saved.faults).toEqual([])
      expect(saved.spec).toEqual(spec)
    },
  )

  it.each(Object.entries(REJECTED_FORMATS))(
    'parsing an example spec saved with %s reports exactly one error',
    (_way, [save, reason]) => {
      const { faults } = outcome(save(text))
      expect(faults).toEqual([
        { ...faults[0], line: expect.any(Number) as number, reason: expect.stringMatching(reason) as string },
      ])
    },
  )

  it('an example spec parses without errors when several formatting variants are combined', () => {
    const names = Object.keys(EQUIVALENT_FORMATS)
    for (let seed = 1; seed <= 10; seed += 1) {
      const roll = seededRandom(seed)
      const ways = [names[roll(names.length)] ?? '', 'UTF-8 with a byte order mark']
      const saved = ways.reduce((one, way) => EQUIVALENT_FORMATS[way]?.(one) ?? one, text)
      expect([ways, outcome(saved).faults]).toEqual([ways, []])
    }
  })

  it('a random typo in an example spec gives at most three errors, free of parser jargon', () => {
    for (let seed = 1; seed <= 60; seed += 1) {
      const roll = seededRandom(seed)
      const at = roll(text.length)
      const typos = ['', '\t', '"', ':', ' ', '\n', '}', '-', 'x', '#', '[', '&', '*', '!', '|', '@']
      const mistyped = `${text.slice(0, at)}${typos[roll(typos.length)] ?? ''}${text.slice(at + roll(3))}`
      const { faults } = outcome(mistyped)
      expect([seed, faults.length < 4, faults.filter(({ reason }) => LIBRARY_JARGON.test(reason))]).toEqual([
        seed,
        true,
        [],
      ])
    }
  })
})
