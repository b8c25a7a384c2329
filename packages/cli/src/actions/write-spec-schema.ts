import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { SPEC_SCHEMA_FILE } from '@drover/protocol'
import { fileErrorText } from '../cli-error.ts'
import type { Io } from '../io.ts'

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
