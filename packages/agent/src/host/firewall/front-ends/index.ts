import type { FrontEndName } from '@drover/protocol'
import type { FrontEnd } from '../front-end.ts'
import { firewalld } from './firewalld.ts'
import { ufw } from './ufw.ts'

/** Every firewall that Drover's rules can stand beside. */
export const FRONT_ENDS: Readonly<Record<FrontEndName, FrontEnd>> = { ufw, firewalld }
