import { parseSync, Visitor } from 'oxc-parser'

/** What one TypeScript file imports, and which banned constructs it uses. */
export interface ScannedFile {
  readonly path: string
  /** Names of the modules imported or re-exported by a relative path, also for their types alone. */
  readonly localImports: readonly string[]
  /** Constructs that TypeScript allows but this project bans. No lint comment can suppress these. */
  readonly banned: readonly { readonly what: string; readonly line: number }[]
}

/** Reads a file's syntax tree. Throws if the text is not valid TypeScript. */
export const scanFile = (path: string, text: string): ScannedFile => {
  const { program, errors } = parseSync(path, text)
  if (errors.length > 0) throw new Error(`${path}: ${errors[0]?.message ?? 'cannot be parsed'}`)
  const localImports: string[] = []
  const banned: { what: string; line: number }[] = []

  const recordImport = ({ source }: { readonly source: object | null }): void => {
    const name = source !== null && 'value' in source ? String(source.value) : ''
    if (name.startsWith('.')) localImports.push(name)
  }
  const ban =
    (what: string) =>
    ({ start }: { readonly start: number }): void =>
      void banned.push({ what, line: text.slice(0, start).split('\n').length })

  new Visitor({
    TSAnyKeyword: ban('any'),
    TSNonNullExpression: ban('non-null !'),
    TSEnumDeclaration: ban('enum'),
    ExportAllDeclaration: ban('export *'),
    ExportDefaultDeclaration: ban('default export'),
    ImportDeclaration: recordImport,
    ExportNamedDeclaration: recordImport,
    ImportExpression: recordImport,
  }).visit(program)
  return { path, localImports, banned }
}
