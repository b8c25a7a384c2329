import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { type PlanResponse, SPEC_SCHEMA_FILE, tryOr } from '@drover/protocol'
import { isMap, isScalar, isSeq, parseDocument } from 'yaml'
import { CliError, fileErrorText } from '../cli-error.ts'
import type { Io } from '../io.ts'

/** A generated spec that refers to its files with `from`, and the files' contents keyed by the `from` path. */
export type SplitSpec = { readonly text: string; readonly files: Readonly<Record<string, string>> }

const isFree = (path: string, content: string): boolean =>
  tryOr(() => !existsSync(path) || readFileSync(path, 'utf8') === content, false)

/**
 * Moves the inline content of a generated spec's files into the folder `NAME-files` beside the spec. A file
 * name that is taken gets a number as a prefix. Content that is only a reference to a secret stays in the
 * spec.
 */
export const splitAdoptedSpec = (text: string, specFile: string): SplitSpec => {
  const doc = parseDocument(text)
  const entries = doc.get('files')
  if (!isSeq(entries)) return { text, files: {} }
  const folder = `${basename(specFile).replace(/\.[^.]*$/, '')}-files`
  const files = new Map<string, string>()
  for (const entry of entries.items.filter(isMap)) {
    const content = String(entry.get('content'))
    const pair = entry.items.find(({ key }) => isScalar(key) && key.value === 'content')
    if (pair === undefined || /^\$\{secret:[^}]+\}$/.test(content)) continue
    const nameOf = (n: number): string =>
      `${folder}/${n === 1 ? '' : `${String(n)}-`}${basename(String(entry.get('path')))}`
    let number = 1
    while (files.has(nameOf(number)) || !isFree(join(dirname(specFile), nameOf(number)), content)) number += 1
    files.set(nameOf(number), content)
    Object.assign(pair, { key: doc.createNode('from'), value: doc.createNode(nameOf(number)) })
  }
  return {
    text: doc.toString({ lineWidth: 0, flowCollectionPadding: false }),
    files: Object.fromEntries(files),
  }
}

/**
 * True if the plan has an error that must be fixed on the hosts. The fix would make a spec written now
 * outdated.
 */
export const hasAdoptionObstacle = ({ findings }: PlanResponse): boolean =>
  findings.some(
    ({ level, said }) =>
      level === 'fatal' &&
      /^finding\.(?:adopt\.|folder-moved|service-override|agent-too-old|old-agents)/.test(said.code),
  )

/** Writes the files that a spec names beside it. */
export const writeFilesBeside = (specFile: string, files: SplitSpec['files']): void => {
  for (const [name, content] of Object.entries(files)) {
    const path = join(dirname(specFile), name)
    try {
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, content)
    } catch (error) {
      throw new CliError(1, `can't write ${path}: ${fileErrorText(error)}`, {
        remedy:
          'Nothing was changed. Name a spec in a writable folder with --file, and run the command again.',
      })
    }
  }
}

/**
 * Puts the JSON Schema beside a spec, where its `SPEC_SCHEMA_COMMENT` points. Only editors need the file, so
 * a failure is a warning.
 */
export const writeSchemaBeside = async (io: Io, specFile: string): Promise<void> => {
  const { specJsonSchemaText } = await import('@drover/protocol/spec')
  const path = join(dirname(specFile), SPEC_SCHEMA_FILE)
  try {
    writeFileSync(path, specJsonSchemaText())
  } catch (error) {
    io.err(`warning: can't write ${path}, which editors use to check the spec: ${fileErrorText(error)}\n`)
  }
}
