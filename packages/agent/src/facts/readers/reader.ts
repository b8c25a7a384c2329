import type { SelfReportedFactName, ReportedFacts } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'

/** Reads one host fact from files and systemd. It must be cheap enough to call every few seconds. */
export type FactReader<K extends SelfReportedFactName> = (host: HostReader) => Promise<ReportedFacts[K]>
