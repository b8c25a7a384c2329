const COMMAND = /drover [a-z].*?(?=[`,;()]|[.:]?$|[.:] | (?:and|or|to|if|shows|tests|instead) )/g
const ONLY_READS = /^drover (?:status|doctor|logs|get|describe|check|what-if|plan|events)\b/

/** Returns the commands in Drover's output that change something, as a reader would copy them. */
export const findPrintedCommands = (text: string): readonly string[] =>
  text
    .split('\n')
    .flatMap((line) => line.match(COMMAND) ?? [])
    .filter((command) => !ONLY_READS.test(command))

/** Splits `drover status` into its paragraphs and findings. Notices are no advice, and are left out. */
export const splitAdvice = (status: string): readonly string[] =>
  status.split(/\n\n|\n(?=info |WARNING |ERROR )/).filter((paragraph) => !paragraph.startsWith('info '))
