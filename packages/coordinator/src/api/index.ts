import { access } from './access.ts'
import { api } from './api.ts'
import { artifacts } from './artifacts.ts'
import { audit } from './audit.ts'
import { certificates } from './certificates.ts'
import { clusters } from './clusters.ts'
import { copies } from './copies.ts'
import { events } from './events.ts'
import { findings } from './findings.ts'
import { firings } from './firings.ts'
import { forecasts } from './forecasts.ts'
import { health } from './health.ts'
import { hosts } from './hosts.ts'
import { installer } from './installer.ts'
import { levels } from './levels.ts'
import { live } from './live.ts'
import { metrics } from './metrics.ts'
import { receivers } from './receivers.ts'
import { recovery } from './recovery.ts'
import { requests } from './requests.ts'
import { runs } from './runs.ts'
import { sessions } from './sessions.ts'
import { snapshots } from './snapshots.ts'
import { succession } from './succession.ts'
import { tasks } from './tasks.ts'
import { tokens } from './tokens.ts'
import { versions } from './versions.ts'
import type { Handlers } from './types.ts'

/** The handler of every route in the route table. A missing handler is a compile error. */
export const HANDLERS: Handlers<string> = {
  ...api,
  ...health,
  ...hosts,
  ...clusters,
  ...requests,
  ...forecasts,
  ...runs,
  ...tokens,
  ...access,
  ...levels,
  ...artifacts,
  ...snapshots,
  ...copies,
  ...firings,
  ...certificates,
  ...versions,
  ...findings,
  ...tasks,
  ...recovery,
  ...events,
  ...succession,
  ...installer,
  ...live,
  ...audit,
  ...metrics,
  ...receivers,
  ...sessions,
}
