import { type Expression, type JSXChild, parseSync, Visitor } from 'oxc-parser'

/** Stands for a value that is filled in at run time. */
export const PLACEHOLDER = 'VALUE'

/** Returns the texts that an expression can have: both branches of a conditional, or else a placeholder. */
const variantsOf = (node: Expression | JSXChild): readonly string[] => {
  if (node.type === 'JSXText') return [node.value.replaceAll(/\s+/g, ' ')]
  if (node.type === 'Literal') return [String(node.value)]
  if (node.type === 'ConditionalExpression') return [node.consequent, node.alternate].flatMap(variantsOf)
  if (node.type === 'JSXExpressionContainer' && node.expression.type !== 'JSXEmptyExpression')
    return variantsOf(node.expression)
  if (node.type !== 'TemplateLiteral') return [PLACEHOLDER]
  return concatenate(
    node.quasis.flatMap(({ value }, at) => [
      [value.cooked ?? ''],
      ...node.expressions.slice(at, at + 1).map(variantsOf),
    ]),
  )
}

const concatenate = (parts: readonly (readonly string[])[]): readonly string[] =>
  parts.reduce((heads, tails) => heads.flatMap((head) => tails.map((tail) => head + tail)), [''])

/** Returns the string literals, templates and JSX texts of a TypeScript file, without its comments. */
export const textsInSource = (path: string, source: string): readonly string[] => {
  const texts: string[] = []
  new Visitor({
    Literal: ({ value }) => {
      if (typeof value === 'string') texts.push(value)
    },
    TemplateLiteral: (node) => void texts.push(...variantsOf(node)),
    JSXElement: ({ children }) => void texts.push(...concatenate(children.map(variantsOf))),
  }).visit(parseSync(path, source).program)
  return texts.map((text) => text.replaceAll(/\{\w+[^{}]*\}/g, PLACEHOLDER))
}

/** Returns the lines of a shell script or YAML file, with placeholders for variables and templates. */
export const textsInScript = (source: string): readonly string[] =>
  source
    // install-coordinator.sh holds the CLI's name or path in this variable.
    .replaceAll('$command ', 'drover ')
    // A quoted variable or command substitution is one argument.
    .replaceAll(/ "\$(?:\w+|\([^)]*\))"/g, ` ${PLACEHOLDER}`)
    .split('\n')
    .map((line) => line.replaceAll(/\{\{.*?\}\}|\$\{\S*\}|\$\w+/g, PLACEHOLDER).replaceAll('\\`', '`'))

/** The program's name as a word of its own, but not where it names a user, a unit or an nftables table. */
const PROGRAM =
  /(?<![\w/.:=-])(?<!\b(?:inet|user|job|the|older|-u|start|stop|restart|status|passwd) )(drover(?:-coordinator)?) (?=[a-z]|--\w)/g

/** Punctuation, a shell operator or a column gap ends a command. */
const END = /[,;.:)]+(?:\s|$)|[,;.:)]*[`'"]|\n| {2}| [(|&<>]/

/** Words that end a command found in a text, because they continue the surrounding sentence. */
const PROSE = new Set(
  `after again and as at before but command does ends first for from gives has if in instead is lists looks makes names on once only or
  prints says shows so takes tells tests that then there to until when which while will with would wrote`.split(
    /\s+/,
  ),
)

/** Texts that only look like commands: labels for hashes and key derivation, and a zsh completion tag. */
const NOT_A_COMMAND =
  /^drover (?:text\b|found$|(?:adoption|age identity|copy|installation|snapshot copy|upload ticket) 1\b)/

/** Finds the `drover` and `drover-coordinator` commands in a text, each as its words. */
export const findCommands = (text: string): readonly (readonly string[])[] =>
  [...text.matchAll(PROGRAM)].flatMap(({ index }) => {
    const [command = ''] = text.slice(index).split(END)
    const words = command
      .replaceAll(/[[\]…]/g, '')
      .trim()
      .split(' ')
    const end = words.findIndex((word) => PROSE.has(word))
    return end === 1 || NOT_A_COMMAND.test(command) ? [] : [end === -1 ? words : words.slice(0, end)]
  })
