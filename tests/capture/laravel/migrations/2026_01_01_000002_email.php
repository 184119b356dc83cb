<?php

use Illuminate\Support\Facades\DB;

return new class extends Illuminate\Database\Migrations\Migration {
    public function up(): void
    {
        DB::statement('ALTER TABLE customers RENAME COLUMN mail TO email');
    }
};
