import { setImmediate } from 'node:timers/promises'
import { type Problem, type RouteName, ROUTES, routeUrl } from '@drover/protocol'
import type { RouteInput } from '@drover/protocol/routes'
import { CliError } from '../../../packages/cli/src/cli-error.ts'
import type { Client } from '../../../packages/cli/src/client/client.ts'
import { runCli } from '../../../packages/cli/src/program.ts'
import { callApi } from '../coordinator/call-api.ts'
import type { TestCoordinator } from '../coordinator/coordinator.ts'
import { createFakeIo } from './fake-io.ts'

type Target = {
  readonly coordinator: TestCoordinator
  readonly token: string
  /** The answer to every question. */
  readonly typed?: string
  /** Answers each question instead of `typed`. */
  readonly ask?: (question: string) => Promise<string>
  readonly isTerminal?: boolean
  /** The address of the user's machine. */
  readonly from?: string
  /** Called whenever the command waits. */
  readonly onSleep?: () => Promise<void>
}

/** Runs a command line against a test coordinator's real routes. Any error response becomes exit code 1. */
export const runCliAgainst = async (
  { coordinator, token, typed, ask, from, isTerminal = false, onSleep = setImmediate }: Target,
  argv: readonly string[],
  input = '',
): Promise<{ readonly code: number; readonly out: string; readonly err: string }> => {
  const io = createFakeIo({ input, isTerminal, typed: typed ?? null })
  const call = async (name: RouteName, request: RouteInput<RouteName> = {}): Promise<unknown> => {
    const body = 'body' in request ? request.body : undefined
    const { status, json, text } = await callApi(
      coordinator,
      `${ROUTES[name].method} ${routeUrl(name, request)}`,
      // The real CLI sends no User-Agent, and so gets remedies as commands.
      { token, body, from, headers: { 'user-agent': undefined } },
    )
    if (status >= 400)
      throw new CliError(1, String(json['message']), json as Pick<Problem, 'code' | 'remedy'>)
    return JSON.parse(text)
  }
  const client = { ...io.client(), call } as Client
  // A command that polls would otherwise keep the coordinator and the scripted hosts from running.
  const sleep = async (ms: number): Promise<void> => {
    await io.sleep(ms)
    await onSleep()
  }
  const code = await runCli(argv, {
    ...io,
    ask: ask ?? io.ask,
    sleep,
    now: coordinator.clock.now,
    client: () => client,
  })
  return { code, ...io.said }
}
