/** How to start one of the commands of `children.cjs`. */
export type ChildInvocation = {
  /** Node and its arguments. */
  readonly command: readonly [string, ...string[]]
  readonly env: Readonly<Record<string, string>>
}

/**
 * Returns the invocation of a short-lived child. Most of its CPU time goes into loading the program, which a
 * compile cache and a larger young generation nearly halve. Each command has its own cache, because a cache
 * holds only the functions that its first user called.
 */
export const childInvocation = (
  program: string,
  [name, ...args]: readonly [string, ...string[]],
): ChildInvocation => ({
  command: [process.execPath, '--min-semi-space-size=8', program, name, ...args],
  env: { NODE_COMPILE_CACHE: `/run/drover/compile-cache/${name}` },
})
