// SPDX-License-Identifier: Apache-2.0
import { Chart } from "chart.js";
document.title = Chart.version;
