import { runCli } from '../../../packages/cli/src/program.ts'
import { createFakeIo, type FakeIo, type FakeIoOptions } from './fake-io.ts'

/** Runs a command line against a fake `Io`, and returns that `Io` with the exit code. */
export const runCliCommand = async (
  argv: readonly string[],
  options: FakeIoOptions = {},
): Promise<FakeIo & { code: number }> => {
  const io = createFakeIo(options)
  return Object.assign(io, { code: await runCli(argv, io) })
}
