import { parseSync, Visitor } from 'oxc-parser'

/** The measurements of one TypeScript file that the budgets apply to. Line numbers are 1-based. */
export interface SourceFileMetrics {
  readonly path: string
  readonly lines: number
  /** Lines of each function that has a block body. */
  readonly functions: readonly { readonly line: number; readonly lines: number }[]
  /** Names of the modules imported or re-exported by a relative path, also for their types alone. */
  readonly localImports: readonly string[]
  /** Interfaces and object types named …Options, with their number of fields. */
  readonly options: readonly { readonly name: string; readonly line: number; readonly fields: number }[]
  /** Constructs that TypeScript allows but this project bans. No lint comment can suppress these. */
  readonly banned: readonly { readonly what: string; readonly line: number }[]
}

interface SourceRange {
  readonly start: number
  readonly end: number
}

/** Measures a file from its syntax tree. Throws if the text is not valid TypeScript. */
export const measureFile = (path: string, text: string): SourceFileMetrics => {
  const { program, errors } = parseSync(path, text)
  if (errors.length > 0) throw new Error(`${path}: ${errors[0]?.message ?? 'cannot be parsed'}`)
  const lineOf = lineFinder(text)
  const functions: { line: number; lines: number }[] = []
  const localImports: string[] = []
  const options: { name: string; line: number; fields: number }[] = []
  const banned: { what: string; line: number }[] = []

  const recordFunction = (node: SourceRange & { readonly body?: { readonly type: string } | null }): void => {
    if (node.body?.type !== 'BlockStatement') return
    functions.push({ line: lineOf(node.start), lines: lineOf(node.end) - lineOf(node.start) + 1 })
  }
  const recordImport = ({ source }: { readonly source: object | null }): void => {
    const name = source !== null && 'value' in source ? String(source.value) : ''
    if (name.startsWith('.')) localImports.push(name)
  }
  const ban =
    (what: string) =>
    (node: SourceRange): void =>
      void banned.push({ what, line: lineOf(node.start) })
  const fields = (name: string, node: SourceRange, count: number): void => {
    if (name.endsWith('Options')) options.push({ name, line: lineOf(node.start), fields: count })
  }

  new Visitor({
    FunctionDeclaration: recordFunction,
    FunctionExpression: recordFunction,
    ArrowFunctionExpression: recordFunction,
    TSAnyKeyword: ban('any'),
    TSNonNullExpression: ban('non-null !'),
    TSEnumDeclaration: ban('enum'),
    ExportAllDeclaration: ban('export *'),
    ExportDefaultDeclaration: ban('default export'),
    ImportDeclaration: recordImport,
    ExportNamedDeclaration: recordImport,
    ImportExpression: recordImport,
    TSInterfaceDeclaration: (node) => fields(node.id.name, node, node.body.body.length),
    TSTypeAliasDeclaration: (node) => {
      if (node.typeAnnotation.type === 'TSTypeLiteral')
        fields(node.id.name, node, node.typeAnnotation.members.length)
    },
  }).visit(program)
  return { path, lines: text.trimEnd().split('\n').length, functions, localImports, options, banned }
}

const lineFinder = (text: string): ((offset: number) => number) => {
  const starts = [0]
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) starts.push(at + 1)
  return (offset) => {
    let low = 0
    let high = starts.length - 1
    while (low < high) {
      const middle = Math.ceil((low + high) / 2)
      if ((starts[middle] ?? 0) <= offset) low = middle
      else high = middle - 1
    }
    return low + 1
  }
}
