/**
 * Commands that must come before an advised one, which the cluster's state would refuse. A message has these
 * as arguments.
 */
export type Prerequisite = {
  readonly prerequisite: string
  /** The first words of the advised command. */
  readonly prerequisiteOf: string
}

/** Turns the advised command in a text into `PREREQUISITE && COMMAND`. */
export const withPrerequisite = (
  text: string,
  { prerequisite, prerequisiteOf }: { readonly [K in keyof Prerequisite]?: string | number },
): string =>
  prerequisite === undefined || prerequisiteOf === undefined
    ? text
    : text.replace(String(prerequisiteOf), (command) => `${String(prerequisite)} && ${command}`)

/** Resuming a run that is in progress changes nothing, so this only follows it to its end. */
export const awaitRunCommand = (id: string): string => `drover resume ${id} --wait`
