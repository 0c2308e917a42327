// As `sim/docker/engine/containers/boot-kernel.ts` has it, which is loaded later. The example's containers need no kernel.

import type * as BootKernel from "../../sim/docker/engine/containers/boot-kernel.ts"
import { later } from "./later.ts"

export const bootKernel: typeof BootKernel.bootKernel = (...args) => later().bootKernel.bootKernel(...args)
