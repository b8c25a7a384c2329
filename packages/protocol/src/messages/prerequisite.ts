/**
 * Message arguments for commands that must run before the command that a message advises. Without them, the
 * advised command would be refused in the cluster's current state.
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

/** Returns a command that waits for a run to end. Resuming a run that is already in progress changes nothing. */
export const awaitRunCommand = (id: string): string => `drover resume ${id} --wait`
