import { shellQuote, SPEC_SCHEMA_FILE } from '@drover/protocol'
import { specErrorLine, type SpecValidation, validateSpecFile } from '../actions/validate-spec.ts'
import { validateSpecFolder } from '../actions/validate-spec-folder.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { outputOption } from '../input/arguments.ts'
import { isFolder } from '../input/spec-folder.ts'
import { printFormatted, printResult } from '../output.ts'
import { sanitizeLines } from '../sanitize-text.ts'

const resultLines = ({
  file,
  valid,
  cluster,
  template,
  errors,
  remarks,
}: SpecValidation): readonly string[] => {
  const name = file === '-' ? '<stdin>' : file
  const subject = template ? `template ${template}` : `the spec of cluster ${cluster ?? ''}`
  return [
    ...errors.map((error) => specErrorLine(name, error)),
    ...remarks.map(({ level, message }) => `${name}: ${level}: ${message}`),
    ...(valid ? [`${name}: ${subject} is valid`] : []),
  ]
}

const renderResults = (
  results: readonly SpecValidation[],
  given: readonly string[],
  planOnly: readonly string[],
): string => {
  const file = given.length === 1 && given[0] !== '-' ? given[0] : undefined
  const next = [
    '',
    'Only a plan can check:',
    ...planOnly.map((text) => `  - ${text}`),
    `Next: drover plan -f ${shellQuote(file ?? 'FILE')}`,
  ]
  return sanitizeLines([
    ...results.flatMap(resultLines),
    ...(results.every(({ valid }) => valid) ? next : []),
  ])
}

const invalidSpecsError = (invalid: readonly SpecValidation[], total: number): CliError => {
  const errors = invalid.flatMap((one) => one.errors).length
  const count = `${String(errors)} ${errors === 1 ? 'error' : 'errors'}`
  const where = total === 1 ? 'the spec' : `${String(invalid.length)} of ${String(total)} specs`
  return new CliError(1, `${count} in ${where}`, {
    remedy: `Correct ${errors === 1 ? 'it' : 'them'} and validate again; some checks run only once these pass.`,
  })
}

type Options = { readonly file: readonly string[] }

/** `drover validate -f FILE…` */
export const validate: CliCommand = (command, io) => {
  command
    .description('check specs, templates and their manifest files, without a coordinator')
    .argument('[files...]', 'the same as --file')
    .option('-f, --file <files...>', 'the spec files or folders of specs, or - for standard input', [])
    .addHelpText('after', '\nExample: drover validate -f home.yaml')
    .action(async (named: readonly string[], { file }: Options) => {
      const files = [...new Set([...named, ...file])]
      if (files.length === 0)
        throw new CliError(2, 'which spec? Name a file', { remedy: 'Run drover validate -f FILE' })
      const results = (
        await Promise.all(
          files.map(async (one) => (isFolder(one) ? validateSpecFolder(io, one) : validateSpecFile(io, one))),
        )
      ).flat()
      const invalid = results.filter(({ valid }) => !valid)
      const { PLAN_ONLY_CHECKS } = await import('@drover/protocol/spec')
      const report = { valid: invalid.length === 0, specs: results, notChecked: PLAN_ONLY_CHECKS }
      printResult(io, report, renderResults(results, files, PLAN_ONLY_CHECKS))
      if (invalid.length > 0) throw invalidSpecsError(invalid, results.length)
    })
}

/** `drover schema` */
export const schema: CliCommand = (command, io) => {
  command
    .description('print the JSON Schema of a spec, for editors')
    .addOption(outputOption('the schema is JSON in both formats'))
    .addHelpText('after', `\nExample: drover schema > ${SPEC_SCHEMA_FILE}`)
    .action(async () => {
      const { specJsonSchemaText } = await import('@drover/protocol/spec')
      printFormatted(io, specJsonSchemaText())
    })
}
