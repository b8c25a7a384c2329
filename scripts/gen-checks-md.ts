// Generates docs/reference/checks.md from the list of host checks.
import { HOST_CHECKS, type CheckText } from '@drover/protocol'
import { writeGenerated } from './generated.ts'

const cell = (text: string): string => text.replaceAll('|', String.raw`\|`).replaceAll(/\{(\w+)\}/g, '*$1*')
const fixOf = ({ fix, step }: CheckText): string => (step === undefined ? fix : `${fix} (step \`${step}\`)`)
const rows = Object.values<CheckText>(HOST_CHECKS).map(
  (text) => `| ${cell(text.about)} | ${cell(text.is)} | ${cell(text.why)} | ${cell(fixOf(text))} |`,
)

writeGenerated(
  'docs/reference/checks.md',
  `# What a host is checked for

Made from the list in the code by \`node scripts/gen-checks-md.ts\`. \`drover check host NAME\` has a host measure itself and shows
every check with its result; \`drover plan\` and \`drover apply\` say what speaks against the hosts they choose, before anything changes. A host
that already runs k3s holds no plan up.

| Check | What may be so | What it means | What to do |
|---|---|---|---|
${rows.join('\n')}
`,
  'scripts/gen-checks-md.ts',
)
